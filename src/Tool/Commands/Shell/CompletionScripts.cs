namespace Coordination.Tool.Commands.Shell;

/// <summary>The scripts that make shells ask <c>coordination complete LINE</c>, where the line ends at the cursor.</summary>
internal static class CompletionScripts
{
    public static IReadOnlyDictionary<string, string> All { get; } = new Dictionary<string, string>
    {
        ["bash"] = """
            _coordination() {
                local line=${COMP_LINE:0:COMP_POINT} output prefix i
                COMPREPLY=()
                output=$(coordination complete "$line" 2>/dev/null) || { compopt -o default; return; }
                [[ $output ]] || return
                mapfile -t COMPREPLY <<<"$output"
                [[ $output == /* ]] && compopt -o nospace
                # Bash replaces only what follows the last colon or equals sign.
                prefix=${line##*[[:space:]]}
                prefix=${prefix%"${prefix##*[:=]}"}
                for i in "${!COMPREPLY[@]}"; do printf -v COMPREPLY[i] %q "${COMPREPLY[i]#"$prefix"}"; done
            }
            complete -F _coordination coordination
            """,
        ["zsh"] = """
            #compdef coordination
            _coordination() {
                local output
                output=$(coordination complete "${(j: :)words[1,CURRENT-1]} $PREFIX" 2>/dev/null) || { _files; return }
                [[ -n $output ]] || return 1
                local -a candidates=("${(@f)output}")
                if [[ $output == /* ]]; then compadd -S '' -- "${candidates[@]}"; else compadd -- "${candidates[@]}"; fi
            }
            compdef _coordination coordination
            """,
        ["fish"] = """
            function __coordination_complete
                set -l output (coordination complete (commandline -cp | string collect) 2>/dev/null)
                and printf '%s\n' $output
                or __fish_complete_path (commandline -ct)
            end
            complete -c coordination -f -a '(__coordination_complete)'
            """,
        ["powershell"] = """
            Register-ArgumentCompleter -Native -CommandName coordination -ScriptBlock {
                param($word, $ast, $position)
                $length = $position - $ast.Extent.StartOffset
                $line = $ast.Extent.Text.PadRight($length).Substring(0, $length)
                coordination complete $line 2>$null | ForEach-Object {
                    $text = if ($_ -match "[^\w/.:=-]") { "'" + $_.Replace("'", "''") + "'" } else { $_ }
                    [System.Management.Automation.CompletionResult]::new($text, $_, 'ParameterValue', $_)
                }
            }
            """,
    };
}
