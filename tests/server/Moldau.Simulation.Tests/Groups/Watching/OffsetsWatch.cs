using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Ledgers;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>Follows the committed offsets of a group by what its members commit and are told.</summary>
/// <param name="group">The group.</param>
/// <param name="owns">Returns whether the member of a client has a partition.</param>
internal sealed class OffsetsWatch(string group, Func<string, int, bool> owns)
{
    private readonly SortedDictionary<int, OffsetTrail> trails = [];

    public void Asked(Exchange exchange, OffsetCommitRequest request) =>
        exchange.Known = request
            .Topics.SelectMany(static topic => topic.Partitions)
            .ToDictionary(
                static partition => partition.PartitionIndex,
                partition => TrailOf(partition.PartitionIndex).Begin(request.MemberId, partition.CommittedOffset)
            );

    public void Asked(Exchange exchange, OffsetFetchRequest request) =>
        exchange.Known = request
            .Groups.SelectMany(static each => each.Topics ?? [])
            .SelectMany(static topic => topic.PartitionIndexes)
            .ToDictionary(static partition => partition, partition => TrailOf(partition).Latest);

    /// <summary>Reads an answer, and returns whether something was promised in it.</summary>
    public bool Answered(Exchange exchange, OffsetCommitResponse response)
    {
        var attempts = (Dictionary<int, OffsetTrail.Attempt>)exchange.Known!;
        bool promises = false;
        foreach (var partition in response.Topics.SelectMany(static topic => topic.Partitions))
        {
            var error = (ErrorCode)partition.ErrorCode;
            if (error == ErrorCode.None)
                TrailOf(partition.PartitionIndex).Acknowledge(attempts[partition.PartitionIndex]);
            else if (IsRefusal(error))
                TrailOf(partition.PartitionIndex).Refuse(attempts[partition.PartitionIndex]);
            promises |= error == ErrorCode.None;
        }

        return promises;
    }

    public void Answered(Exchange exchange, OffsetFetchResponse response)
    {
        var floors = (Dictionary<int, long>)exchange.Known!;
        string? member = ((OffsetFetchRequest)exchange.Request).Groups[0].MemberId;
        foreach (var answer in response.Groups.Where(static answer => answer.ErrorCode == 0))
        {
            foreach (var partition in answer.Topics.SelectMany(static topic => topic.Partitions))
            {
                if (partition.ErrorCode == 0)
                    TrailOf(partition.PartitionIndex)
                        .Read(
                            partition.CommittedOffset,
                            floors.GetValueOrDefault(partition.PartitionIndex, -1),
                            owns(exchange.Client, partition.PartitionIndex) ? member : null
                        );
            }
        }
    }

    // After other errors the commit may still take effect.
    private static bool IsRefusal(ErrorCode error) =>
        error
            is ErrorCode.StaleMemberEpoch
                or ErrorCode.IllegalGeneration
                or ErrorCode.UnknownMemberId
                or ErrorCode.FencedInstanceId
                or ErrorCode.GroupIdNotFound;

    private OffsetTrail TrailOf(int partition)
    {
        if (!trails.TryGetValue(partition, out OffsetTrail? trail))
            trails.Add(partition, trail = new OffsetTrail($"the offset of group {group} in partition {partition}"));
        return trail;
    }
}
