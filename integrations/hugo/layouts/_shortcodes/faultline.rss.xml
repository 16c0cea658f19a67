{{- /* In feeds nothing runs: the figure's picture, which leads to it. */ -}}
{{- $said := dict -}}
{{- if .IsNamedParams -}}{{- $said = .Params -}}{{- else -}}{{- $said = dict "src" (.Get 0) -}}{{- end -}}
{{- $link := partial "faultline-link.html" (dict "src" $said.src "said" $said "page" .Page "position" .Position) -}}
{{- $title := $said.title | default $said.caption | default "A distributed system" | htmlUnescape -}}
{{ with $link.picture }}<p><a href="{{ absURL $link.fallback }}"><img src="{{ absURL . }}" alt="{{ $title }}"></a></p>{{ end }}
<p><a href="{{ absURL $link.fallback }}">Run it: {{ $title }}</a></p>
