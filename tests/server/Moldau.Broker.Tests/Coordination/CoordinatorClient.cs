using Moldau.Broker.Tests.Coordination.Failover;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>
/// Sends requests to the coordinator of a group or a transactional id in a cluster. Looks for the coordinator again and repeats the request
/// after each error, as clients do.
/// </summary>
internal sealed class CoordinatorClient(ClusterWorld cluster, string key, sbyte keyType = 0) : IMemberClient
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private RawClient? connection;

    /// <summary>Gets the node that was found last.</summary>
    public int Node { get; private set; }

    public Task<JoinGroupResponse> JoinAsync(JoinGroupRequest request) => AskAsync(request, 3, static answer => answer.ErrorCode);

    public Task<SyncGroupResponse> SyncAsync(SyncGroupRequest request) => AskAsync(request, 3, static answer => answer.ErrorCode);

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request) => AskAsync(request, 3, static answer => answer.ErrorCode);

    /// <summary>Sends a request until the answer has no error that clients repeat a request after.</summary>
    public async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request, short version, Func<TResponse, short> errorOf)
        where TResponse : class, IResponse, new()
    {
        while (true)
        {
            connection ??= await FindAsync();
            if (
                connection is not null
                && await TryAskAsync(connection, request, version) is { } response
                && !IsTransient((ErrorCode)errorOf(response))
            )
                return response;
            if (connection is not null)
                await connection.CloseAsync();
            connection = null;
            await cluster.World.Driver.Scheduler.Delay(Pause);
        }
    }

    private static bool IsTransient(ErrorCode error) =>
        error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress;

    private async Task<RawClient?> FindAsync()
    {
        for (int id = 1; id <= cluster.Machines.Count; id++)
        {
            if (await TryConnectAsync(id) is not { } client)
                continue;
            FindCoordinatorResponse? found = await TryAskAsync(client, new FindCoordinatorRequest { Key = key, KeyType = keyType }, 3);
            await client.CloseAsync();
            if (found is not { ErrorCode: 0 })
                continue;
            Node = found.NodeId;
            return await TryConnectAsync(Node);
        }

        return null;
    }

    private async Task<RawClient?> TryConnectAsync(int id)
    {
        try
        {
            return await cluster.ConnectAsync(id);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static async Task<TResponse?> TryAskAsync<TResponse>(RawClient client, IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        try
        {
            await client.SendAsync(request, version);
        }
        catch (IOException)
        {
            return null;
        }

        if (await client.ReadFrameAsync() is not { } frame)
            return null;
        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, request.Key, version);
        var response = new TResponse();
        response.Read(ref reader, version);
        return response;
    }
}
