using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Http;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Web.Forms;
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
    private static readonly string[] Methods = ["GET", "HEAD", "POST"];
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMinutes(30);

    // A page that has failed for a reason that may pass is read again after this time.
    private const int RetrySeconds = 5;

    // What a page of records holds: two fetches, and the records that it shows.
    private const int ScanBytes = 1024 * 1024;

    private readonly MemoryShare memory;

    // An export lasts as long as its download, so that all of them together get only the part of one client.
    private readonly MemoryHolder exports = new();
    private readonly WebServer server;
    private readonly Visitor everybody;
    private readonly LoginDesk? logins;
    private readonly FailureDesk failures;
    private readonly FormDesk forms;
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
        memory = address.Memory.Http;
        options = options with { ClientId = "moldau-console" };
        server = new WebServer(address, new WebSite("console", Methods, AnswerTime, AnswerAsync), time, logger);
        everybody = new Visitor(user: null, options, console, server.Scheduler, server.Stopping);
        if (address.Logins is not null)
            logins = new LoginDesk(address, options, console, server.Scheduler, PageStream.SendAsync, server.Stopping);
        failures = new FailureDesk(logger, server.Stopping);
        forms = new FormDesk(logins, console.Connect, failures, logger);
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
        FormFields? query = request.Method == "POST" ? null : new FormFields(request);
        var html = new Html
        {
            Cluster = console.Name,
            Reader = visitor?.User,
            FormToken = visitor?.FormToken ?? "",
            PageId = Secret.New(server.Scheduler),
            Query = query,
            Address = query is null ? "./" : (request.Path == "/" ? "./" : request.Path[1..]) + query.With().TrimEnd('?'),
            Outcome = visitor?.Submissions.Find(query?[FormFields.Done] ?? ""),
        };
        try
        {
            if (await ConsoleAssets.TrySendAsync(request.Path, console.Color, reply))
                return;
            if (logins is not null && await logins.TryAnswerAsync(request, body, reply, html, visitor))
                return;
            if (request.Method == "POST")
                await forms.AnswerAsync(request, body, reply, html, visitor!);
            else
                await ShowAsync(request, reply, html, visitor!);
        }
        catch (Exception e) when (!reply.HasBegun && failures.Explain(e) is { } failure)
        {
            WriteFailure(request, html, failure, page: null);
            await PageStream.SendAsync(html.Take(), failure.Status, reply);
        }
    }

    // A search keeps its form.
    private static void WriteFailure(HttpRequest request, Html html, PageFailure failure, PageRequest? page)
    {
        bool isForm = request.Method == "POST",
            mayPass = !isForm && failure.Status is 404 or >= 500;
        Action<Html, PageRequest>? search = page is null ? null : ConsolePages.Searches.GetValueOrDefault(request.Path);
        html.Take();
        html.Mistake = new Mistake(failure.Field, failure.Message);
        PageFrame.Begin(html, isForm ? "This was not done" : "This page cannot be shown", "", mayPass ? RetrySeconds : 0);
        search?.Invoke(html, page!);
        html.Write($"<p class=\"bad failure\" role=\"alert\"{new Flag("hidden", html.HasShownMistake)}>{failure.Message}</p>");
        PageFrame.End(html);
    }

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
        catch (Exception e) when (!reply.HasBegun && failures.Explain(e) is { } failure)
        {
            WriteFailure(request, html, failure, page);
            if (failure.Status == 503 && e is KafkaException or PageException)
                await silence.WriteSuspectsAsync();
            await PageStream.SendAsync(html.Take(), failure.Status, reply);
        }
    }

    private static async Task WritePageAsync(string path, PageRequest page, HttpReply reply, Html html, SilenceNotice silence)
    {
        switch (path)
        {
            case "/records":
                await RecordsPage.WriteAsync(page, html, new PageStream(reply, html, silence));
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
        await silence.WriteAsync();
        await PageStream.SendAsync(html.Take(), 200, reply);
    }
}
