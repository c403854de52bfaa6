using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Producing;
using Moldau.Web.Serving;
using Moldau.Web.Visitors;

namespace Moldau.Web;

/// <summary>
/// Serves the web console: pages about a cluster, rendered here, and forms that change it. Its clients ask the cluster like any other.
/// Started once and stopped once.
/// </summary>
internal sealed class WebConsole : IAsyncDisposable
{
    private const string PageType = "text/html; charset=utf-8";

    // Records are written by strangers. Should their text ever become markup, it could neither run a script nor ask another server.
    private static readonly string[] PageHeaders =
    [
        "Content-Security-Policy: default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; "
            + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
        "X-Content-Type-Options: nosniff",
        "Referrer-Policy: same-origin",
        "Cross-Origin-Resource-Policy: same-origin",
    ];

    private const int FormBytes = 1024 * 1024;

    private static readonly string[] Methods = ["GET", "HEAD", "POST"];
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMinutes(30);

    // What a page of records holds: two fetches, and the records that it shows.
    private const int ScanBytes = 1024 * 1024;

    private readonly MemoryShare memory;

    // An export lasts as long as its download, so that all of them together get only the part of one client.
    private readonly MemoryHolder exports = new();
    private readonly WebServer server;
    private readonly Visitor everybody;
    private readonly LoginDesk? logins;
    private readonly ILogger logger;
    private readonly ConsoleOptions console;

    /// <summary>Initializes the console and begins to serve it.</summary>
    /// <param name="address">Where it is reached. The console disposes the listener.</param>
    /// <param name="options">How to connect to the cluster: as one user, or without a user where each visitor logs in.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    /// <param name="console">The options of the console; null for the defaults.</param>
    public WebConsole(WebAddress address, ClientOptions options, TimeProvider time, ILogger logger, ConsoleOptions? console = null)
    {
        this.console = console ??= new ConsoleOptions();
        this.logger = logger;
        memory = address.Memory.Http;
        options = options with { ClientId = "moldau-console" };
        server = new WebServer(address, new WebSite("console", Methods, AnswerTime, AnswerAsync), time, logger);
        everybody = new Visitor(user: null, options, console, server.Scheduler, server.Stopping);
        if (address.Logins is not null)
            logins = new LoginDesk(address, options, console, server.Scheduler, SendPageAsync, server.Stopping);
        server.Start();
    }

    /// <summary>Gets the address for browsers.</summary>
    public string Url => $"{server.Url}/";

    /// <summary>Stops serving, and closes the clients.</summary>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync();
        if (logins is not null)
            await logins.DisposeAsync();
        await everybody.DisposeAsync();
        console.Connect?.Dispose();
    }

    private async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply)
    {
        if (TopicEndpoint.IsMeant(request))
        {
            await TopicEndpoint.AnswerAsync(request, body, reply, () =>
                logins is null ? Task.FromResult<Visitor?>(everybody) : logins.FindByHeaderAsync(request)
            );
            return;
        }

        Visitor? visitor = logins is null ? everybody : logins.Find(request);
        reply.IsForUser = visitor is not null;
        var html = new Html
        {
            Cluster = console.Name,
            Reader = visitor?.User,
            FormToken = visitor?.FormToken ?? "",
            Query = request.Method == "POST" ? null : new FormFields(request),
        };
        PageRequest? form = null;
        try
        {
            if (await ConsoleAssets.TrySendAsync(request.Path, console.Color, reply))
                return;
            if (logins is not null && await logins.TryAnswerAsync(request, body, reply, html, visitor))
                return;
            if (request.Method == "POST")
                await ActAsync(request.Path, form = await ReadFormAsync(request, body, visitor!), reply, html);
            else
                await ShowAsync(request, reply, html, visitor!);
        }
        catch (Exception e) when (!reply.HasBegun && Explain(e) is { } found)
        {
            WriteFailure(request, form, html, found.Message);
            await SendPageAsync(html.Take(), found.Status, reply);
        }
    }

    private static void WriteFailure(HttpRequest request, PageRequest? form, Html html, string message)
    {
        html.Take();
        PageFrame.Begin(html, request.Method == "POST" ? "This was not done" : "This page cannot be shown", "");
        html.Write($"<p class=\"bad\" role=\"alert\">{message}</p>");
        if (form is not null && ConsolePages.Corrections.TryGetValue(request.Path, out Action<PageRequest, Html>? write))
            write(form, html);
        PageFrame.End(html);
    }

    private static Task SendPageAsync(byte[] page, int status, HttpReply reply) => reply.SendAsync(status, PageType, page, PageHeaders);

    private async Task ShowAsync(HttpRequest request, HttpReply reply, Html html, Visitor visitor)
    {
        var page = new PageRequest(request, visitor) { Connect = console.Connect };
        var silence = new SilenceNotice(page, html);
        visitor.Trends.Use(visitor.PromptCluster);
        using MemoryLease scan = request.Path is "/records" or "/record" or "/tail" or "/export" or "/value"
            ? await memory.TakeAsync(ScanBytes, request.Path == "/export" ? exports : null, server.Stopping)
            : default;
        try
        {
            await WritePageAsync(request.Path, page, reply, html, silence);
        }
        catch (Exception e) when (e is KafkaException or PageException && !reply.HasBegun && Explain(e) is { Status: 503 } found)
        {
            WriteFailure(request, form: null, html, found.Message);
            silence.WriteSuspects();
            await SendPageAsync(html.Take(), found.Status, reply);
        }
    }

    private static async Task WritePageAsync(string path, PageRequest page, HttpReply reply, Html html, SilenceNotice silence)
    {
        switch (path)
        {
            case "/records":
                await RecordsPage.WriteAsync(page, html, new PageStream(reply, html, silence, PageType, PageHeaders));
                return;
            case "/export":
                await RecordsExport.SendAsync(page, reply);
                return;
            case "/value":
                await RecordPage.SendPartAsync(page, reply);
                return;
        }

        if (!ConsolePages.All.TryGetValue(path, out Func<PageRequest, Html, Task>? write))
            throw new PageException(404, $"There is no page '{path}'.");
        await write(page, html);
        silence.Write();
        await SendPageAsync(html.Take(), 200, reply);
    }

    private async Task<PageRequest> ReadFormAsync(HttpRequest request, RequestBody body, Visitor visitor)
    {
        var form = new PageRequest(request with { Body = await body.ReadAsync(FormBytes) }, visitor);
        if (!ConsolePages.Actions.ContainsKey(request.Path) && !ConsolePages.Previews.ContainsKey(request.Path))
            throw new PageException(404, $"Nothing is done at '{request.Path}'.");
        if (ForeignRequests.IsFromOtherPage(request) || !visitor.HasSent(form["token"]))
            throw new PageException(403, "This form is too old, or not from this console. Open the page again, and repeat it.");
        // A body can take minutes.
        if (logins is not null)
            await logins.ConfirmFormAsync(request);
        return form;
    }

    private static async Task ActAsync(string path, PageRequest form, HttpReply reply, Html html)
    {
        if (ConsolePages.Actions.TryGetValue(path, out Func<PageRequest, Task<string>>? act))
        {
            try
            {
                await reply.RedirectAsync(await act(form));
            }
            catch (UnacceptedException open)
            {
                WarningPage.Write(html, path[1..], form.Fields, open.Warnings);
                await SendPageAsync(html.Take(), 409, reply);
            }

            return;
        }

        await ConsolePages.Previews[path](form, html);
        await SendPageAsync(html.Take(), 200, reply);
    }

    private (int Status, string Message)? Explain(Exception failure)
    {
        switch (failure)
        {
            case PageException page:
                return (page.Status, page.Message);
            case UsageException:
                return (400, failure.Message);
            case KafkaException { Code: ErrorCode.UnknownTopicOrPartition } missing:
                return (404, missing.Message.Replace(missing.Code.KafkaName(), "no such topic or partition", StringComparison.Ordinal));
            // Browsers would ask for a login of their own after 401.
            case SchemaRegistryException { Status: >= 400 and < 500 } refusal:
                return (refusal.Status == 401 ? 403 : refusal.Status.Value, refusal.Message);
            case KafkaException kafka:
                return (StatusOf(kafka.Code), FailureText.Of(kafka));
            case OperationCanceledException when server.Stopping.IsCancellationRequested:
                return (503, "The console is being stopped.");
            // The connection is closed.
            case IOException:
                return null;
            default:
                logger.WebFailed(failure);
                return (500, "This is a fault of the console. The log has its details.");
        }
    }

    private static int StatusOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.InvalidTopicException
            or ErrorCode.InvalidConfig
            or ErrorCode.InvalidPartitions
            or ErrorCode.InvalidReplicationFactor
            or ErrorCode.InvalidReplicaAssignment
            or ErrorCode.InvalidRequest
            or ErrorCode.InvalidRecord
            or ErrorCode.InvalidGroupId
            or ErrorCode.MessageTooLarge
            or ErrorCode.RecordListTooLarge
            or ErrorCode.PolicyViolation
            or ErrorCode.UnacceptableCredential => 400,
            ErrorCode.GroupIdNotFound or ErrorCode.ResourceNotFound or ErrorCode.TransactionalIdNotFound => 404,
            ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup => 409,
            _ => AccessErrors.IsRefusal(error) ? 403 : 503,
        };
}
