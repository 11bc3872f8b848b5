namespace Coordination.WebConsole.Api;

/// <summary>Rejects a change that asks for something which its operation would ignore, such as a condition or a dry run.</summary>
internal static class ChangeCheck
{
    private static readonly string[] _significantHeaders =
        ["If-Match", "If-None-Match", "If-Unmodified-Since", "Content-Range", "Content-Encoding"];

    /// <exception cref="ConsoleException">The request has such a parameter, header or body.</exception>
    public static async Task RunAsync(ConsoleRequest request, ApiOperation operation)
    {
        var http = request.Http.Request;
        foreach (var (name, values) in http.Query)
        {
            var parameter = Find(operation, name, isHeader: false) ?? throw Unknown(operation, name);
            if (values.Count > 1 && !parameter.IsRepeatable)
                throw Rejection($"the parameter {parameter.Name} is given more than once");
            // A bare dryRun would otherwise mean false.
            if (parameter.Type == "boolean" && values == "")
                throw Rejection($"the parameter {parameter.Name} must be true or false");
        }
        foreach (string header in _significantHeaders)
        {
            if (http.Headers.ContainsKey(header) && Find(operation, header, isHeader: true) is null)
                throw Rejection($"this operation does not support the header {header}");
        }
        if (!operation.HasBody && (await request.ReadBodyAsync()).Length > 0)
            throw Rejection($"this operation takes no body{HintAtIfMatch(operation)}");
    }

    public static ConsoleException Rejection(string cause) => ConsoleException.BadRequest($"Nothing has changed: {cause}.");

    private static ApiParameter? Find(ApiOperation operation, string name, bool isHeader) => Array.Find(
        operation.Parameters, known => known.IsHeader == isHeader && known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static ConsoleException Unknown(ApiOperation operation, string name)
    {
        string known = string.Join(", ", operation.Parameters.Where(static one => !one.IsHeader).Select(static one => one.Name));
        return Rejection(
            $"this operation has no parameter '{name}'. It takes {(known.Length == 0 ? "none" : known)}{HintAtIfMatch(operation)}");
    }

    private static string HintAtIfMatch(ApiOperation operation) =>
        Find(operation, "If-Match", isHeader: true) is null ? "" : ". A condition belongs in the header If-Match";
}
