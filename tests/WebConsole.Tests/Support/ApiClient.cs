using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>A complete response.</summary>
public sealed record Reply(HttpResponseMessage Message, string Text)
{
    public int Status => (int)Message.StatusCode;

    public JsonNode Json => JsonNode.Parse(Text)!;

    public string? Header(string name) => Message.Headers.TryGetValues(name, out var values) ? string.Join(", ", values) : null;

    /// <summary>A member of the JSON object as text.</summary>
    public string? this[string name] => Json[name]?.ToString();

    public Reply Expect(int status)
    {
        Assert.True(Status == status, $"expected {status}, but got {Status}: {Text[..Math.Min(Text.Length, 2000)]}");
        return this;
    }
}

/// <summary>Sends HTTP requests without cookies and without following redirections.</summary>
public sealed class ApiClient(Uri url, string? user = null, string? password = null) : IDisposable
{
    public SocketsHttpHandler Handler { get; } = new() { UseProxy = false, UseCookies = false, AllowAutoRedirect = false };

    public Version Version { get; init; } = new(1, 1);

    /// <summary>Whether dot segments and escapes are sent unchanged, as by <c>curl --path-as-is</c>.</summary>
    public bool SendsPathsAsIs { get; init; }

    private HttpClient Http => field ??= new HttpClient(Handler) { Timeout = Wait.Timeout };

    public static StringContent Json(string json) => new(json, Encoding.UTF8, "application/json");

    public static FormUrlEncodedContent Form(params (string Name, string Value)[] fields) =>
        new(fields.Select(static field => KeyValuePair.Create(field.Name, field.Value)));

    public Task<Reply> GetAsync(string path, params string[] headers) => SendAsync("GET", path, null, headers);

    public Task<Reply> PutAsync(string path, string data, params string[] headers) =>
        SendAsync("PUT", path, new StringContent(data), headers);

    /// <summary>Sends a request. A path without a slash at its beginning is below /api/v1, and a header is "Name: value".</summary>
    public async Task<Reply> SendAsync(string method, string path, HttpContent? content = null, params string[] headers)
    {
        var response = await OpenAsync(method, path, content, headers);
        return new Reply(response, await response.Content.ReadAsStringAsync().WaitAsync(Wait.Timeout));
    }

    public Task<HttpResponseMessage> OpenAsync(string method, string path, HttpContent? content, params string[] headers)
    {
        var target = new Uri(
            url.GetLeftPart(UriPartial.Authority) + (path[0] == '/' ? path : $"/api/v1/{path}"),
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = SendsPathsAsIs });
        var request = new HttpRequestMessage(new HttpMethod(method), target)
        {
            Content = content,
            Version = Version,
        };
        if (user is not null)
        {
            string credentials = $"{user}:{password ?? ConsoleUnderTest.PasswordOf(user)}";
            request.Headers.Authorization =
                new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        }
        foreach (string[] header in headers.Select(static header => header.Split(": ", 2)))
        {
            if (!request.Headers.TryAddWithoutValidation(header[0], header[1]))
                request.Content?.Headers.TryAddWithoutValidation(header[0], header[1]);
        }
        return Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Logs in as a browser does, and returns the header with the cookie.</summary>
    public async Task<string> LogInAsync(string name)
    {
        var reply = await SendAsync("POST", "/login", Form(("name", name), ("password", ConsoleUnderTest.PasswordOf(name))));
        return $"Cookie: {reply.Expect(303).Header("Set-Cookie")!.Split(';')[0]}";
    }

    public void Dispose() => Http.Dispose();
}
