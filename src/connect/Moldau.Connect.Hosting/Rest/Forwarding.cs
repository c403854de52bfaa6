using System.Security.Authentication;
using Moldau.Connect.Hosting.Group;
using Moldau.Connect.Hosting.Running;
using Moldau.Security.Tls;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Passes the few requests that only one worker can answer on to that worker, with the sender's credentials. Thread-safe.</summary>
internal sealed class Forwarding(Herder herder)
{
    private static readonly TimeSpan RebalancePause = TimeSpan.FromMilliseconds(100),
        RebalanceTime = TimeSpan.FromSeconds(20),
        ConnectTime = TimeSpan.FromSeconds(10);

    /// <summary>Gets the other workers.</summary>
    public IEnumerable<Member> Others => herder.Assignment is { } now ? now.Members.Where((_, index) => index != now.Self) : [];

    /// <summary>Returns the response of a job's worker; null if that is this one.</summary>
    /// <exception cref="PageException">The job has no worker, or its worker cannot be reached.</exception>
    public async Task<RestReply?> ToOwnerAsync(JobId job, RestCall call)
    {
        for (long begun = herder.Worker.Time.GetTimestamp(); herder.Worker.Time.GetElapsedTime(begun) < RebalanceTime; )
        {
            if (herder.Assignment is { } now && now.OwnerOf(job) is { } owner)
            {
                if (ReferenceEquals(owner, now.Own))
                    return null;
                if (call.Flag("forward", otherwise: true))
                    return await SendAsync(owner, "forward=false", call);
            }

            await herder.Worker.Scheduler.Delay(RebalancePause, call.Cancellation);
        }

        throw new PageException(
            409,
            $"The worker of the {job} is not known: the group is rebalancing, or several workers advertise {herder.Worker.Id}. Try again."
        );
    }

    /// <summary>Sends a request to another worker, with another query.</summary>
    /// <exception cref="PageException">The worker cannot be reached.</exception>
    public async Task<RestReply> SendAsync(Member target, string query, RestCall call)
    {
        try
        {
            var address = new Uri($"{target.Url}{call.Request.Path}?{query}");
            using var http = new HttpClient(HandlerFor(address))
            {
                Timeout = Timeout.InfiniteTimeSpan,
                MaxResponseContentBufferSize = Limits.BodyBytes,
            };
            using var request = new HttpRequestMessage(new HttpMethod(call.Request.Method), address)
            {
                Content = new ReadOnlyMemoryContent(call.Body),
            };
            if (call.Request.Header("authorization") is { } credentials)
                request.Headers.TryAddWithoutValidation("Authorization", credentials);
            using HttpResponseMessage response = await http.SendAsync(request, call.Cancellation);
            return new RestReply((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(call.Cancellation));
        }
        catch (Exception e)
            when (e is HttpRequestException or UriFormatException or TlsStoreException or AuthenticationException
                || (e is OperationCanceledException && !call.Cancellation.IsCancellationRequested)
            )
        {
            throw new PageException(
                500,
                $"The request is for the worker at {target.Url}, which cannot be reached: {e.GetBaseException().Message} Send it there, or correct that worker's rest.advertised.host.name."
            );
        }
    }

    private SocketsHttpHandler HandlerFor(Uri address)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            ConnectTimeout = ConnectTime,
        };
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            var tls = new TlsClient(StoreContents.Read(herder.Worker.Config.Rest.Tls, File.ReadAllBytes).Parse(), TlsVersions.Default, []);
            handler.SslOptions = tls.OptionsFor(address.IdnHost, checksHostName: true, herder.Worker.Time.GetUtcNow(), static _ => { });
        }

        return handler;
    }
}
