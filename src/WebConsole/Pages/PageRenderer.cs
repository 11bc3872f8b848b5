using System.Text;
using System.Text.Encodings.Web;
using System.Text.Unicode;
using Coordination.WebConsole.Forms;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.WebConsole.Pages;

/// <summary>What the frame of every page shows.</summary>
/// <param name="Server">The name of the server.</param>
/// <param name="Path">The znode in the URL.</param>
/// <param name="Url">The URL of the page, to which its forms are sent, and to which a login returns.</param>
/// <param name="User">The name of the user; null without a login.</param>
public sealed record PageFrame(string Server, string Path, string Url, string? User)
{
    public bool IsReadOnly { get; init; }

    /// <summary>False for a client certificate, which the browser sends with every request.</summary>
    public bool CanLogOut { get; init; }

    public bool HasHistory { get; init; }

    /// <summary>Whether the console is that of a silo, which alone has a history.</summary>
    public bool IsSilo => HasHistory;

    public bool HasOrleansDashboard { get; init; }

    /// <summary>Whether the server could not confirm that it has all acknowledged writes.</summary>
    public bool MayBeOutdated { get; init; }

    /// <summary>What the form that has led to this page has done; null if there was none.</summary>
    public string? Result { get; init; }

    /// <summary>Whether the page is the response to a form, so that the browser cannot fetch it again.</summary>
    public bool IsPosted { get; init; }

    /// <summary>Why the form of this page has had no effect; null if it was not sent.</summary>
    public string? Error { get; init; }

    /// <summary>The fields of that form.</summary>
    public FormFields Typed { get; init; } = FormFields.None;

    /// <summary>What the ACL of a znode allows the user; null if that is unknown, as it is before a login.</summary>
    internal Func<string, Permissions?> PermissionsOf { get; init; } = static _ => null;

    /// <summary>Whether to offer a change that needs a permission on a znode. The server still decides.</summary>
    internal bool May(Permissions needed, string? path) =>
        !IsReadOnly && (path is null || (PermissionsOf(path) ?? Permissions.All).HasFlag(needed));
}

/// <summary>A page, which shows a model that was read before.</summary>
public abstract class ConsolePage<TModel> : ComponentBase
{
    [Parameter]
    public required PageFrame Frame { get; set; }

    [Parameter]
    public required TModel Model { get; set; }
}

/// <summary>Renders Razor components to HTML. A page keeps no state on the server, so any silo can serve the next
/// request.</summary>
internal sealed class PageRenderer(ILoggerFactory loggers)
{
    private readonly ServiceProvider _services =
        new ServiceCollection().AddSingleton(HtmlEncoder.Create(UnicodeRanges.All)).BuildServiceProvider();

    public async Task ShowAsync<TPage, TModel>(ConsoleRequest request, TModel model)
        where TPage : ConsolePage<TModel>
    {
        var user = request.Visitor.User;
        var frame = new PageFrame(request.Server.Name, request.Path, Urls.Of(request), user?.Name)
        {
            IsReadOnly = user is { IsReadOnly: true },
            CanLogOut = user is { Scheme: not "x509" },
            MayBeOutdated = request.MayBeOutdated,
            HasHistory = request.Server.History is not null,
            HasOrleansDashboard = request.Services.Settings.OrleansDashboard is not null,
            Result = request.Services.Results.Take(request),
            IsPosted = HttpMethods.IsPost(request.Http.Request.Method),
            Error = request.Error,
            Typed = request.Form,
            PermissionsOf = path => user is null ? null : request.Server.PermissionsOf(request, path),
        };
        var parameters = new Dictionary<string, object?> { ["Frame"] = frame, ["Model"] = model };
        await using var renderer = new HtmlRenderer(_services, loggers);
        string html = await renderer.Dispatcher.InvokeAsync(async () =>
            (await renderer.RenderComponentAsync<TPage>(ParameterView.FromDictionary(parameters))).ToHtmlString());
        html = request.Services.Settings.PathPrefix.AddToUrls(FormFlow.AddIds(html));
        await request.Http.Response.WriteAllAsync("text/html; charset=utf-8", Encoding.UTF8.GetBytes(html));
    }
}
