using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups;

/// <summary>
/// Sends a member's requests to the coordinator of its group. JoinGroup and SyncGroup have a connection of their own, because they wait for
/// the other members, and a broker answers the requests of a connection in order: they would delay heartbeats and commits.
/// </summary>
internal sealed class GroupConnection(Cluster cluster, string group, int owner)
{
    private readonly CoordinatorKey key = CoordinatorKey.Group(group);

    /// <summary>Sends a request. If an error shows that the coordinator has moved, the next request looks it up again.</summary>
    /// <exception cref="KafkaException">There was no response, or the response has an error code, which <paramref name="error"/>
    /// returns; <paramref name="message"/> returns its message.</exception>
    public async Task<TResponse> SendAsync<TResponse>(
        Func<short, IRequest<TResponse>> make,
        ApiKey api,
        short highest,
        Func<TResponse, ErrorCode> error,
        TimeSpan? timeout,
        CancellationToken cancellation,
        Func<TResponse, string?>? message = null
    )
        where TResponse : IResponse, new()
    {
        LinkPurpose purpose = api is ApiKey.JoinGroup or ApiKey.SyncGroup ? LinkPurpose.Group : LinkPurpose.General;
        try
        {
            BrokerEndpoint coordinator = await cluster.Coordinators.FindAsync(key, cancellation);
            KafkaConnection connection = await cluster.Coordinators.ConnectAsync(key, purpose, owner, cancellation);
            short version = connection.VersionOf(api, highest);
            Task<TResponse> answer = connection.SendAsync(make(version), timeout, version, cancellation);
            if (purpose == LinkPurpose.Group)
                await WatchAsync(answer, connection, coordinator, cancellation);
            TResponse response = await answer;
            ErrorCode code = error(response);
            return code == ErrorCode.None ? response : throw KafkaException.Of(code, $"{key}", api, message?.Invoke(response));
        }
        catch (KafkaException e)
        {
            cluster.Coordinators.HandleError(key, e.Code);
            throw;
        }
    }

    // A rebalance can take minutes. A coordinator that has vanished, or hangs, would keep the member waiting for all that time, while the
    // group has another one.
    private async Task WatchAsync(Task answer, KafkaConnection connection, BrokerEndpoint coordinator, CancellationToken cancellation)
    {
        while (true)
        {
            using var pause = new CancellationTokenSource(Limits.CoordinatorCheck, cluster.Scheduler.Time);
            await answer
                .OrCancelled(pause.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (answer.IsCompleted)
                return;
            if (await cluster.Coordinators.HasMovedAsync(key, coordinator, cancellation))
                connection.Fail(KafkaException.Of(ErrorCode.NotCoordinator, $"{key}"));
        }
    }
}
