using Coordination.Inspection;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Migrating;

/// <summary>The output of a step of a migration: warnings, then a line or a JSON object.</summary>
internal sealed class MigrationResult(CommandScope scope)
{
    private readonly List<string> _warnings = [];

    public void Warn(string warning)
    {
        _warnings.Add(warning);
        Messages.Hint($"warning: {warning}.");
    }

    /// <summary>Writes the result of an import or an export.</summary>
    public void WriteMoved(string verb, long znodes, int sessions, long lastZxid, long firstZxid)
    {
        var (last, first) = (ZnodeText.Hex(lastZxid), ZnodeText.Hex(firstZxid));
        Write(
            $"{verb} up to zxid {last} (znodes: {znodes}, sessions: {sessions}); new writes begin at {first}",
            new MigratedJson(znodes, sessions, last, first));
    }

    public void Write(string line, MigrationJson result)
    {
        if (scope.IsJson)
        {
            JsonOutput.Write(result with { Warnings = _warnings });
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine(Printable.Line(line));
    }
}
