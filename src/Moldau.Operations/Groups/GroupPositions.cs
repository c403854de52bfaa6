using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>
/// Reads and changes where a group reads its partitions: the committed offsets, or the start offsets of a share group.
/// </summary>
internal sealed class GroupPositions
{
    public const string ShareType = "share";
    private readonly IClusterAccess cluster;
    private readonly string group;

    private GroupPositions(IClusterAccess cluster, string group, bool isShare)
    {
        this.cluster = cluster;
        this.group = group;
        IsShare = isShare;
    }

    /// <summary>Gets whether the group is a share group, which has offsets for whole topics only.</summary>
    public bool IsShare { get; }

    /// <summary>Returns the positions of a group whose type is known.</summary>
    public static GroupPositions Of(IClusterAccess cluster, GroupListing group) => new(cluster, group.Id, group.Type == ShareType);

    /// <summary>Looks up the type of a group. One that does not exist counts as a consumer group.</summary>
    public static async Task<GroupPositions> OpenAsync(IClusterAccess cluster, string group)
    {
        GroupDescription description = await cluster.Admin.Groups.DescribeAsync(group, cluster.Cancellation);
        return new GroupPositions(cluster, group, description.Type == ShareType);
    }

    /// <summary>Returns the offsets of all partitions that have one.</summary>
    public async Task<IReadOnlyList<CommittedOffset>> ReadAsync() =>
        IsShare
            ?
            [
                .. (await cluster.Admin.ShareGroups.OffsetsAsync(group, cancellation: cluster.Cancellation)).Select(
                    static each => new CommittedOffset(each.Partition, each.StartOffset, each.LeaderEpoch, Error: each.Error)
                ),
            ]
            : await cluster.Admin.Groups.OffsetsAsync(group, cancellation: cluster.Cancellation);

    /// <summary>Sets offsets. The results have the error of each partition.</summary>
    public async Task<IReadOnlyList<CommittedOffset>> WriteAsync(List<CommittedOffset> offsets)
    {
        if (!IsShare)
            return await cluster.Admin.Groups.AlterOffsetsAsync(group, offsets, cluster.Cancellation);
        try
        {
            IReadOnlyList<ShareGroupOffset> results = await cluster.Admin.ShareGroups.AlterOffsetsAsync(
                group,
                [.. offsets.Select(static each => new ShareGroupOffset(each.Partition, each.Offset))],
                cluster.Cancellation
            );
            return [.. results.Select(static each => new CommittedOffset(each.Partition, each.StartOffset, Error: each.Error))];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.NonEmptyGroup)
        {
            return [.. offsets.Select(static each => each with { Error = ErrorCode.NonEmptyGroup })];
        }
    }
}
