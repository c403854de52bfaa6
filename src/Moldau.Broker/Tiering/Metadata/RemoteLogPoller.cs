using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>Keeps the loaded shards that one broker leads up to date, with one waiting fetch for all of them. Thread-safe.</summary>
internal sealed class RemoteLogPoller(RemoteLogLeader broker, RemoteLogRetries retries, IScheduler scheduler)
{
    private readonly Lock gate = new();
    private readonly CancellationTokenSource closing = new();
    private IReadOnlyList<RemoteLogShard> shards = [];
    private bool isPolling;

    /// <summary>Gets the broker.</summary>
    public RemoteLogLeader Broker => broker;

    /// <summary>Sets the shards of the next fetches.</summary>
    public void Poll(IReadOnlyList<RemoteLogShard> loaded)
    {
        lock (gate)
        {
            shards = loaded;
            if (isPolling || loaded.Count == 0)
                return;
            isPolling = true;
        }

        _ = scheduler.Start("remote log metadata poll", RunAsync);
    }

    /// <summary>Ends the polls and closes the connections, so that nobody waits for a broker that is gone.</summary>
    public Task CloseAsync()
    {
        closing.Cancel();
        return broker.CloseAsync();
    }

    private async Task RunAsync()
    {
        while (!closing.IsCancellationRequested)
        {
            lock (gate)
            {
                isPolling = shards.Count > 0;
                if (!isPolling)
                    return;
            }

            await retries.RunAsync(PollOnceAsync, closing.Token);
        }
    }

    private async Task PollOnceAsync()
    {
        Dictionary<int, (RemoteLogShard Shard, ShardLeader Leader, FetchRequest.FetchPartition Position)> asked = [];
        foreach (RemoteLogShard shard in Volatile.Read(ref shards))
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
