using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Sends the requests of admin calls to the right broker, with retries.</summary>
internal sealed class AdminRequests(Cluster cluster)
{
    /// <summary>Gets the timeout for brokers, for the TimeoutMs field of requests.</summary>
    public int TimeoutMs => (int)cluster.Options.RequestTimeout.TotalMilliseconds;

    /// <summary>
    /// Returns a retriable error code unchanged, and otherwise none, so that the caller can read the error message of the response.
    /// </summary>
    public static ErrorCode Retriable(short code) => ((ErrorCode)code).IsRetriable() ? (ErrorCode)code : ErrorCode.None;

    /// <summary>
    /// Sends a request to any broker. Brokers forward requests for the controller. Those with ZooKeeper refuse them instead, and the next
    /// attempt goes to the broker that is the controller.
    /// </summary>
    /// <param name="what">The subject of the request, for exception messages.</param>
    /// <param name="api">The API.</param>
    /// <param name="make">Creates the request for a version.</param>
    /// <param name="error">Returns the error code that applies to the whole response.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    public Task<TResponse> AnyAsync<TResponse>(
        string what,
        ApiKey api,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        bool wasRefused = false,
            asksController = false;
        return SendAsync(what, api, ConnectAsync, make, ErrorOf, cancellation);

        Task<KafkaConnection> ConnectAsync(bool isRepeated, CancellationToken token)
        {
            // Not twice in a row: a broker that is cut off from the controllers may name itself.
            (asksController, wasRefused) = (wasRefused && !asksController, false);
            return asksController ? ConnectToControllerAsync(token) : cluster.AnyAsync(isRepeated, token);
        }

        ErrorCode ErrorOf(TResponse response)
        {
            ErrorCode code = error(response);
            wasRefused = code == ErrorCode.NotController;
            return code;
        }
    }

    /// <summary>
    /// Sends a request that changes topics, and again for those that the quota of the client has refused (<c>controller_mutation_rate</c>,
    /// KIP-599), after the time that the broker names. What is still refused after <see cref="ClientOptions.OperationTimeout"/> has the
    /// error THROTTLING_QUOTA_EXCEEDED.
    /// </summary>
    /// <param name="items">The items of the request.</param>
    /// <param name="send">Sends a request for items and returns their results, with the throttle time of the response in
    /// milliseconds.</param>
    /// <param name="name">Returns the name of an item.</param>
    /// <param name="read">Returns the name and the error code in a result.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<IReadOnlyList<TResult>> WithinQuotaAsync<TItem, TResult>(
        IReadOnlyCollection<TItem> items,
        Func<IReadOnlyCollection<TItem>, Task<(List<TResult> Results, int ThrottleMs)>> send,
        Func<TItem, string> name,
        Func<TResult, (string Name, ErrorCode Error)> read,
        CancellationToken cancellation
    )
    {
        var deadline = new Deadline(cluster.Scheduler.Time, cluster.Options.OperationTimeout);
        List<TResult> done = [];
        while (true)
        {
            (List<TResult> results, int throttleMs) = await send(items);
            HashSet<string> refused =
            [
                .. results
                    .Select(read)
                    .Where(static each => each.Error == ErrorCode.ThrottlingQuotaExceeded)
                    .Select(static each => each.Name),
            ];
            TimeSpan pause = TimeSpan.FromMilliseconds(throttleMs);
            if (pause < cluster.Options.RetryBackoff)
                pause = cluster.Options.RetryBackoff;
            if (refused.Count == 0 || deadline.AtMost(pause) < pause)
                return [.. done, .. results];
            done.AddRange(results.Where(result => !refused.Contains(read(result).Name)));
            items = [.. items.Where(item => refused.Contains(name(item)))];
            await cluster.Scheduler.Delay(pause, cancellation);
        }
    }

    /// <summary>Returns the brokers that are alive.</summary>
    public Task<IReadOnlyList<BrokerEndpoint>> BrokersAsync(CancellationToken cancellation) =>
        cluster.Retries.RunAsync(
            "brokers",
            cluster.Options.OperationTimeout,
            async token =>
            {
                await cluster.RefreshAsync(token);
                return cluster.Snapshot.Brokers;
            },
            cancellation
        );

    /// <summary>Sends a request to a broker.</summary>
    public Task<TResponse> BrokerAsync<TResponse>(
        string what,
        int broker,
        ApiKey api,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() => BrokerAsync(what, broker, LinkPurpose.General, api, make, error, cancellation);

    /// <summary>Sends a request to a broker, on the connection for a purpose.</summary>
    public Task<TResponse> BrokerAsync<TResponse>(
        string what,
        int broker,
        LinkPurpose purpose,
        ApiKey api,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        SendAsync(what, api, (_, token) => cluster.BrokerAsync(broker, purpose, token), make, error, cancellation);

    /// <summary>Sends a request to a coordinator, which is looked up again after an error.</summary>
    public Task<TResponse> CoordinatorAsync<TResponse>(
        string what,
        CoordinatorKey coordinator,
        ApiKey api,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() => CoordinatorAsync(what, coordinator, api, short.MaxValue, make, error, cancellation);

    /// <summary>Sends a request to a coordinator, in a version up to <paramref name="highest"/>.</summary>
    public Task<TResponse> CoordinatorAsync<TResponse>(
        string what,
        CoordinatorKey coordinator,
        ApiKey api,
        short highest,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new() =>
        cluster.Retries.RunAsync(
            what,
            cluster.Options.OperationTimeout,
            async token =>
            {
                try
                {
                    KafkaConnection connection = await cluster.Coordinators.ConnectAsync(coordinator, LinkPurpose.General, 0, token);
                    return await SendOnceAsync(what, api, highest, connection, make, error, token);
                }
                catch (KafkaException e)
                {
                    cluster.Coordinators.HandleError(coordinator, e.Code);
                    throw;
                }
            },
            cancellation
        );

    private async Task<KafkaConnection> ConnectToControllerAsync(CancellationToken cancellation)
    {
        await cluster.RefreshAsync(cancellation);
        ClusterSnapshot known = cluster.Snapshot;
        return await (
            known.Broker(known.ControllerId) is { } controller
                ? cluster.Links.ConnectAsync(controller, LinkPurpose.General, 0, cancellation)
                : cluster.AnyAsync(isRepeated: true, cancellation)
        );
    }

    private Task<TResponse> SendAsync<TResponse>(
        string what,
        ApiKey api,
        Func<bool, CancellationToken, Task<KafkaConnection>> connect,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        int attempts = 0;
        return cluster.Retries.RunAsync(
            what,
            cluster.Options.OperationTimeout,
            async token => await SendOnceAsync(what, api, short.MaxValue, await connect(attempts++ > 0, token), make, error, token),
            cancellation
        );
    }

    private static async Task<TResponse> SendOnceAsync<TResponse>(
        string what,
        ApiKey api,
        short highest,
        KafkaConnection connection,
        Func<short, IRequest<TResponse>> make,
        Func<TResponse, ErrorCode> error,
        CancellationToken cancellation
    )
        where TResponse : IResponse, new()
    {
        short version = connection.VersionOf(api, highest);
        TResponse response = await connection.SendAsync(make(version), version: version, cancellation: cancellation);
        ErrorCode code = error(response);
        return code == ErrorCode.None ? response : throw KafkaException.Of(code, what, api);
    }
}
