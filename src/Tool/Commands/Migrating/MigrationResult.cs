using System.Text.Json;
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
        var (last, first) = (ZnodeJson.Hex(lastZxid), ZnodeJson.Hex(firstZxid));
        Write($"{verb} up to zxid {last} (znodes: {znodes}, sessions: {sessions}); new writes begin at {first}", json =>
        {
            json.WriteNumber("znodes", znodes);
            json.WriteNumber("sessions", sessions);
            json.WriteString("zxid", last);
            json.WriteString("firstZxid", first);
        });
    }

    public void Write(string line, Action<Utf8JsonWriter> writeFields)
    {
        if (!scope.IsJson)
        {
            using var output = StandardOutput.OpenText();
            output.WriteLine(Printable.Line(line));
            return;
        }
        JsonOutput.Write(json =>
        {
            json.WriteStartObject();
            writeFields(json);
            json.WriteStartArray("warnings");
            foreach (string warning in _warnings)
                json.WriteStringValue(warning);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }
}
