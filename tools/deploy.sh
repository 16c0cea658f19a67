#!/bin/sh
# deploy.sh DIST MESSAGE: adds the bundle in DIST to the gh-pages branch of this repository's origin, which holds the whole
# site. The `deploy` job of .github/workflows/ci.yml then uploads that branch to GitHub Pages.
# The branch has a single commit, because earlier engines are folders in it (tools/publish.sh), not history.
set -eu
dist=$1 message=$2
site=$(mktemp -d)
trap 'rm -rf "$site"' EXIT

# The push replaces the branch, so a remote that cannot be read must stop the release. Only an empty answer means that
# there is no branch yet.
current=$(git ls-remote origin refs/heads/gh-pages)
current=${current%%[[:space:]]*}
git_site() { GIT_INDEX_FILE="$site/index" git --work-tree="$site/files" "$@"; }
mkdir "$site/files"
if [ -n "$current" ]; then
    git fetch --quiet origin refs/heads/gh-pages
    git_site read-tree --reset -u "$current"
fi

sh "$(dirname "$0")/publish.sh" "$dist" "$site/files"
git_site add --all --force
tree=$(git_site write-tree)
commit=$(git commit-tree -m "$message" "$tree")
git push --quiet --force-with-lease="gh-pages:$current" origin "$commit:refs/heads/gh-pages"
