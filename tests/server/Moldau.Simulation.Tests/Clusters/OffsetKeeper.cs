using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Commits ever higher offsets of a group without members, and reads them back: a coordinator answers nothing older than what any
/// coordinator has acknowledged.
/// </summary>
internal sealed class OffsetKeeper(SimulatedProcess process, ClusterLedger ledger, GroupLedger group, string groupId)
    : NodeClient(process, ledger)
{
    private readonly GroupOffsets offsets = new(group, groupId, static () => 0);

    public async Task RunAsync(IReadOnlyList<Partition> partitions, int commits)
    {
        SortedDictionary<Partition, long> positions = [];
        for (int i = 1; i <= commits; i++)
        {
            positions[Random.Pick(partitions)] = i;
            await AttemptAsync(() => CommitAsync(positions));
            if (Random.Chance(300))
                await CheckAsync(partitions);
            await PauseAsync();
        }

        await CheckAsync(partitions);
    }

    /// <summary>Reads the offsets back.</summary>
    public Task CheckAsync(IReadOnlyList<Partition> partitions) =>
        AttemptAsync(async () =>
        {
            OffsetFetchResponse response = await offsets.FetchAsync(AskAsync, partitions);
            if (response.ErrorCode != 0)
                throw new IOException(((ErrorCode)response.ErrorCode).KafkaName());
        });

    private async Task CommitAsync(SortedDictionary<Partition, long> positions)
    {
        foreach ((Commit commit, ErrorCode error) in await offsets.CommitAsync(AskAsync, "", -1, positions))
        {
            if (Requests.IsTransient(error))
                throw new IOException($"{commit}: {error.KafkaName()}");
            if (error != ErrorCode.None)
                throw new BrokenPromiseException($"{commit} is refused: {error.KafkaName()}");
        }
    }
}
