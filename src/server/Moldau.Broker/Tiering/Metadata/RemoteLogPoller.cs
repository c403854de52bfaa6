using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>Keeps the loaded shards that one broker leads up to date, with one waiting fetch for all of them. Thread-safe.</summary>
internal sealed class RemoteLogPoller(RemoteLogLeader broker, RemoteLogRetries retries, IScheduler scheduler)
    : BackgroundLoop(scheduler, "remote log metadata poll")
{
    private volatile IReadOnlyList<RemoteLogShard> shards = [];

    public RemoteLogLeader Broker => broker;

    /// <summary>Sets the shards of the next fetches.</summary>
    public void Poll(IReadOnlyList<RemoteLogShard> loaded)
    {
        shards = loaded;
        Wake();
    }

    /// <summary>Ends the polls and closes the connections, so that nobody waits for a broker that is gone.</summary>
    public Task CloseAsync()
    {
        _ = StopAsync();
        return broker.CloseAsync();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (shards.Count == 0)
            return NextTurn.WhenWoken;
        await retries.RunAsync(PollOnceAsync, stopped);
        return NextTurn.Now;
    }

    private async Task PollOnceAsync()
    {
        Dictionary<int, (RemoteLogShard Shard, ShardLeader Leader, FetchRequest.FetchPartition Position)> asked = [];
        foreach (RemoteLogShard shard in shards)
        {
            if (shard.Leader is { } leader && leader.Broker == broker)
                asked.Add(shard.Number, (shard, leader, shard.Position(leader)));
        }

        if (asked.Count == 0)
            return;
        TierException? failure = null;
        foreach (FetchResponse.PartitionData answer in await broker.PollAsync(asked.Values.Select(static each => each.Position)))
        {
            try
            {
                if (asked.TryGetValue(answer.PartitionIndex, out var each))
                    await each.Shard.ApplyAsync(each.Leader, each.Position.FetchOffset, answer);
            }
            catch (TierException e)
            {
                failure ??= e;
            }
        }

        if (failure is not null)
            throw failure;
    }
}
