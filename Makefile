# Every target installs what it needs first, if it is missing (tools/setup.sh says what that takes).

PORT   ?= 8080
# `make build` fails if the gzipped download exceeds this many bytes. It is meant to catch accidents, such as debug info.
MAX_DOWNLOAD ?= 2500000

# dist/ is only ever a release bundle, as one would put it on a host; development builds go here.
PAGE   := target/page

SETUP := sh tools/setup.sh
# The tools of the right versions, which tools/setup.sh keeps in the user's own folders, come first.
export PATH := $(shell $(SETUP) where path):$(PATH)
# Cargo's progress bar is for people; without a terminal it would be a line a crate.
export CARGO_TERM_QUIET ?= $(shell [ -t 2 ] && echo false || echo true)

.PHONY: help serve page build release test test-long check bench seeks painting embeds peers validation protocols firefox fuzz shot clean

help:
	@echo 'make serve   build the page for development, serve it, rebuild it when a file changes (PORT=8080)'
	@echo 'make build   the release bundle in dist/, for any static host; says what a visitor downloads'
	@echo 'make release the same as an archive with its checksum, in target/release-files/'
	@echo 'make weigh   what the code in it weighs, by module (DEPTH=2)'
	@echo 'make profile which of the code runs while a page opens and plays, in a browser; tools/unused.txt'
	@echo 'make test    everything: make check, tests natively, in Node and in a browser'
	@echo 'make check   formatting and lints, native and wasm32'
	@echo 'make firefox the page in Firefox: links replay there as natively and in Chromium'
	@echo 'make fuzz    ten million broken links and documents (FUZZ=10000000)'
	@echo 'make bench   the benchmarks, native and in Node (ONLY=seeks for the time machine,'
	@echo '             ONLY=painting for what a frame costs, ONLY=embeds for what figures cost their page)'
	@echo 'make peers   other simulators on the same job (a part of make bench)'
	@echo 'make validation  docs/validation.md anew: published results beside ours'
	@echo 'make protocols   docs/protocols.md anew: ten thousand seeds of each protocol, and what each costs'
	@echo '                 (a try, with SEEDS=50 COST_SEEDS=25, stays in target/protocols.md)'
	@echo 'make page    a development build in $(PAGE), to look at without a server'
	@echo "make shot    a picture of it: URL='#…' OUT=shot.png W=1280 H=800 THEME=dark DO='await page.…'"
	@echo 'make words   English texts of that page that have no translation yet (SPEAK=zh-Hans, ALL=yes for every text)'
	@echo 'make screens accepts how its views look now; look at tests/browser/accepted before you commit'
	@echo 'make heap    what it keeps in memory over an hour of a run and a thousand seeks (HOURS=1 SEEKS=1000)'
	@echo 'make clean   removes what was built here'
	@echo
	@echo 'cargo test needs none of this: a stable Rust is enough.'

serve:
	@$(SETUP) trunk
	trunk serve --dist $(PAGE) --port $(PORT)

page:
	@$(SETUP) trunk
	trunk build --dist $(PAGE)

build:
	@$(SETUP) trunk
	trunk build --release
	@sh tools/size.sh dist $(MAX_DOWNLOAD)

release: build
	@sh tools/release.sh dist target/release-files

test-long:
	@sh tools/test.sh long

test:
	@sh tools/test.sh

check:
	@$(SETUP) wasm
	cargo fmt --check
	cargo clippy --quiet --all-targets -- -D warnings
	cargo clippy --quiet --target wasm32-unknown-unknown --lib --bins -- -D warnings

firefox:
	@$(SETUP) browser npm firefox
	@[ -f $(or $(FAULTLINE_DIST),dist)/index.html ] || $(MAKE) build
	@FAULTLINE_DIST=$(or $(FAULTLINE_DIST),$(CURDIR)/dist) node --experimental-websocket --test --test-reporter=spec tests/browser/firefox.mjs

# With optimisation, and with what a development build checks: an overflow is found where it happens.
fuzz: export FUZZ := $(or $(FUZZ),10000000)
fuzz:
	cargo test --test native fuzz -- --nocapture

bench:
	@$(SETUP) wasm bindgen
	$(if $(filter painting embeds,$(ONLY)),,cargo bench --bench engine -- $(ONLY))
	$(if $(ONLY),,cargo bench --bench memory)
	$(if $(ONLY),,@$(MAKE) --no-print-directory peers)
	$(if $(filter painting embeds,$(ONLY)),,RUSTFLAGS= cargo test --profile bench --bench engine --target wasm32-unknown-unknown -- $(ONLY) --nocapture)
	$(if $(filter-out seeks,$(ONLY)),,@$(MAKE) seeks)
	$(if $(filter-out painting,$(ONLY)),,@$(MAKE) painting)
	$(if $(filter embeds,$(ONLY)),@$(MAKE) embeds)

seeks:
	@$(SETUP) browser npm
	@[ -f dist/index.html ] || $(MAKE) build
	@node tools/seeks.mjs $(or $(FAULTLINE_DIST),dist) $(BESIDE)

painting:
	@$(SETUP) browser npm
	@[ -f dist/index.html ] || $(MAKE) build
	@FAULTLINE_DIST=$(or $(FAULTLINE_DIST),$(CURDIR)/dist) node tools/painting.mjs

embeds:
	@$(SETUP) browser npm
	@[ -f dist/index.html ] || $(MAKE) build
	@FAULTLINE_DIST=$(or $(FAULTLINE_DIST),$(CURDIR)/dist) node tools/embeds.mjs

# A package of its own, so that nothing else compiles other simulators; cargo has to be called in its folder.
peers:
	@cd benches/peers && if cargo fetch --quiet --locked 2>/dev/null; \
	then cargo run --quiet --release --locked --target-dir '$(CURDIR)/target/peers'; \
	else echo 'The peers are not compared: their crates are not here and cannot be fetched.'; fi

validation:
	cargo run --quiet -- validate --long --markdown tests/references > target/validation.md
	mv target/validation.md docs/validation.md

protocols:
	mkdir -p target
	sh tools/protocols.sh > target/protocols.md
	[ -n "$(SEEDS)$(COST_SEEDS)" ] || mv target/protocols.md docs/protocols.md

shot: export URL := $(URL)
shot: export OUT := $(or $(OUT),shot.png)
shot: export W := $(or $(W),1280)
shot: export H := $(or $(H),800)
shot: export THEME := $(or $(THEME),light)
shot: export DO := $(DO)
shot: export FAULTLINE_DIST := $(if $(FAULTLINE_DIST),$(FAULTLINE_DIST),$(CURDIR)/$(PAGE))
shot:
	@$(SETUP) browser npm
	@node tools/shot.mjs

.PHONY: words screens heap
# On the release bundle where there is one, since that is what people have.
words screens heap: export FAULTLINE_DIST := $(or $(FAULTLINE_DIST),$(firstword $(wildcard $(CURDIR)/dist $(CURDIR)/$(PAGE))))
words:
	@$(SETUP) browser npm
	@node tools/words.mjs

screens:
	@$(SETUP) browser npm
	@UPDATE_GOLDEN=1 node --test --test-reporter=dot tests/browser/screens.test.mjs

heap:
	@$(SETUP) browser npm
	@node tools/heap.mjs

clean:
	cargo clean
	rm -rf dist tests/browser/out
