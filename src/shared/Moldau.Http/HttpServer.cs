using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Http;

/// <summary>
/// A small HTTP/1.1 server for metrics and health: GET and HEAD, without bodies, TLS or logins (docs/design/requests.md#http). The number
/// of connections, the size of a request and the time for it are limited, so that no client can take memory or time from the node. Stops
/// once.
/// </summary>
/// <param name="listener">A bound listener, which the server disposes.</param>
/// <param name="answer">Answers a request.</param>
/// <param name="scheduler">Runs the connections.</param>
/// <param name="logger">The node's logger.</param>
internal sealed class HttpServer(IListener listener, Func<HttpRequest, HttpReply, Task> answer, IScheduler scheduler, ILogger logger)
{
    private static readonly string[] Methods = ["GET", "HEAD"];

    private readonly HttpConnections connections = new(listener, HttpLimits.Connections, scheduler, logger);
    private Task accepting = Task.CompletedTask;

    /// <summary>Begins to accept connections.</summary>
    public void Start() => accepting = scheduler.Start("accept http", AcceptAsync);

    /// <summary>Closes the listener and all connections.</summary>
    public async Task StopAsync()
    {
        connections.Close();
        await accepting;
    }

    private async Task AcceptAsync()
    {
        while (await connections.AcceptAsync() is { } connection)
            _ = scheduler.Start("http connection", () => ServeAsync(connection));
    }

    private async Task ServeAsync(IConnection connection)
    {
        try
        {
            var heads = new HttpHeadReader(connection);
            while (await HandleNextAsync(connection, heads)) { }
        }
        catch (IOException)
        {
            // The client has gone. It asks again if it wants to know.
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            // Monitoring must not end what it watches.
            logger.MonitoringFailed(e);
        }
        finally
        {
            await connection.DisposeAsync();
        }
    }

    // Returns whether another request may follow.
    private async Task<bool> HandleNextAsync(IConnection connection, HttpHeadReader heads)
    {
        if (
            !heads.HasMore
            && !await InTimeAsync(connection.WaitReadableAsync(CancellationToken.None).AsTask(), HttpLimits.IdleTime, connection)
        )
            return false;
        Task<HttpHead?> reading = heads.ReadAsync();
        if (!await InTimeAsync(reading, HttpLimits.RequestTime, connection))
            return false;
        HttpHead? head = await reading;
        HttpRequest? known = head is HttpRequest parsed ? parsed : null;
        var reply = new ConnectionReply(connection, known) { ClosesConnection = known is null || IsLast(known) };
        Task answered = head switch
        {
            HttpRequest request => HttpRefusal.Of(request, Methods)?.SendAsync(reply) ?? answer(request, reply),
            HttpRefusal refusal => refusal.SendAsync(reply),
            null => Task.CompletedTask,
        };
        return await InTimeAsync(answered, HttpLimits.AnswerTime, connection) && !reply.ClosesConnection;
    }

    // A body is not read, so that no request can follow it. A client that expects 100 (Continue) gets the final response instead.
    private bool IsLast(HttpRequest request) =>
        request.IsVersion10 || request.HasBody || request.Elements("connection").Contains("close") || connections.IsCrowded;

    // A connection that is too slow is closed. That usually ends the work, but nothing here waits for it: it may depend on a disk that
    // hangs.
    private async Task<bool> InTimeAsync(Task work, TimeSpan time, IConnection connection)
    {
        if (await work.EndsWithinAsync(time, scheduler))
        {
            await work;
            return true;
        }

        connection.Abort();
        return false;
    }
}
