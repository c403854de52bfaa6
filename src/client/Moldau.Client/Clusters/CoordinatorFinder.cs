using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>Looks up and caches the coordinators of groups and transactional ids. Thread-safe.</summary>
internal sealed class CoordinatorFinder(Cluster cluster)
{
    private const short FirstVersionWithKeys = 4;
    private readonly Lock gate = new();
    private readonly Dictionary<CoordinatorKey, BrokerEndpoint> known = [];
    private readonly AnyBroker brokers = new(cluster);

    /// <summary>Returns the coordinator of a group or transactional id.</summary>
    /// <exception cref="KafkaException">There is no coordinator, for example COORDINATOR_NOT_AVAILABLE.</exception>
    public async Task<BrokerEndpoint> FindAsync(CoordinatorKey key, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (cluster.MayGuess && known.TryGetValue(key, out BrokerEndpoint? found))
                return found;
        }

        BrokerEndpoint coordinator = await LookUpAsync(key, cancellation);
        lock (gate)
        {
            if (known.Count >= Limits.KnownCoordinators)
                known.Clear();
            known[key] = coordinator;
        }

        return coordinator;
    }

    /// <summary>Returns a connection to a coordinator.</summary>
    /// <exception cref="KafkaException">There is no coordinator, or it cannot be reached. The next call looks it up again.</exception>
    public async Task<KafkaConnection> ConnectAsync(CoordinatorKey key, LinkPurpose purpose, int owner, CancellationToken cancellation)
    {
        BrokerEndpoint coordinator = await FindAsync(key, cancellation);
        try
        {
            return await cluster.Links.ConnectAsync(coordinator, purpose, owner, cancellation);
        }
        catch (KafkaException)
        {
            Forget(key);
            throw;
        }
    }

    /// <summary>Returns whether another broker is the coordinator by now. False if no broker can tell.</summary>
    public async Task<bool> HasMovedAsync(CoordinatorKey key, BrokerEndpoint coordinator, CancellationToken cancellation)
    {
        try
        {
            return (await LookUpAsync(key, cancellation)).Id != coordinator.Id;
        }
        catch (KafkaException)
        {
            return false;
        }
    }

    public void Forget(CoordinatorKey key)
    {
        lock (gate)
            known.Remove(key);
    }

    /// <summary>Removes coordinators that are fenced, or whose address has changed, from the cache.</summary>
    public void UpdateAddresses(ClusterSnapshot snapshot)
    {
        lock (gate)
        {
            foreach ((CoordinatorKey key, BrokerEndpoint coordinator) in known.ToArray())
            {
                if (snapshot.Broker(coordinator.Id) is not { } broker || broker.Host != coordinator.Host || broker.Port != coordinator.Port)
                    known.Remove(key);
            }
        }
    }

    /// <summary>Removes a coordinator from the cache if an error indicates that the coordinator has moved or is unavailable.</summary>
    public void HandleError(CoordinatorKey key, ErrorCode error)
    {
        if (
            error
            is ErrorCode.NotCoordinator
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.NetworkException
                or ErrorCode.RequestTimedOut
        )
            Forget(key);
    }

    private async Task<BrokerEndpoint> LookUpAsync(CoordinatorKey key, CancellationToken cancellation)
    {
        (short version, FindCoordinatorResponse response) = await brokers.AskAsync(AskAsync, cancellation);
        if (version < FirstVersionWithKeys)
        {
            Require((ErrorCode)response.ErrorCode, key, response.ErrorMessage);
            return new BrokerEndpoint(response.NodeId, response.Host, response.Port);
        }

        if (response.Coordinators.Count != 1)
            throw KafkaException.Of(ErrorCode.CoordinatorNotAvailable, $"coordinator of {key}");
        FindCoordinatorResponse.Coordinator found = response.Coordinators[0];
        Require((ErrorCode)found.ErrorCode, key, found.ErrorMessage);
        return new BrokerEndpoint(found.NodeId, found.Host, found.Port);

        async Task<(short Version, FindCoordinatorResponse Response)> AskAsync(KafkaConnection connection)
        {
            short version = connection.VersionOf(ApiKey.FindCoordinator);
            var request = new FindCoordinatorRequest { KeyType = (sbyte)key.Type };
            if (version >= FirstVersionWithKeys)
                request.CoordinatorKeys.Add(key.Name);
            else
                request.Key = key.Name;
            return (version, await connection.SendAsync(request, version: version, cancellation: cancellation));
        }
    }

    private static void Require(ErrorCode error, CoordinatorKey key, string? message)
    {
        if (error != ErrorCode.None)
            throw KafkaException.Of(error, $"coordinator of {key}", ApiKey.FindCoordinator, message);
    }
}
