using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>
/// Reads and changes where a group reads its partitions: the committed offsets, or the start offsets of a share group.
/// </summary>
internal sealed class GroupPositions
{
    public const string ShareType = "share",
        ConsumerType = "consumer";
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

    /// <summary>Gets whether <see cref="OpenAsync"/> has found members, which keep others from changing the offsets.</summary>
    public bool HasMembers { get; private init; }

    private bool LacksType { get; init; }

    /// <summary>Returns the positions of a group whose type is known.</summary>
    public static GroupPositions Of(IClusterAccess cluster, GroupListing group) => new(cluster, group.Id, group.Type == ShareType);

    /// <summary>Looks up the type of a group.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="group">The group.</param>
    /// <param name="type">
    /// <see cref="ConsumerType"/> or <see cref="ShareType"/>: what a write creates if there is no such group. Null to create none.
    /// </param>
    /// <exception cref="UsageException">The group has the other type.</exception>
    public static async Task<GroupPositions> OpenAsync(IClusterAccess cluster, string group, string? type = null)
    {
        GroupDescription description = await cluster.Admin.Groups.DescribeAsync(group, cluster.Cancellation);
        if (description.Error is ErrorCode.None or ErrorCode.GroupIdNotFound && DescribedGroup.IsMissing(description))
            return new GroupPositions(cluster, group, type == ShareType) { LacksType = type is null };
        bool isShare = description.Type == ShareType;
        if (description.Error == ErrorCode.None && type is not null && isShare != (type == ShareType))
            throw new UsageException($"group '{group}' is a {description.Type} group. To use its name for a {type} group, delete it first");
        return new GroupPositions(cluster, group, isShare || type == ShareType) { HasMembers = description.Members.Count > 0 };
    }

    /// <summary>Throws if a write would create the group, whose type nobody has named: members of the other type would be refused.</summary>
    /// <exception cref="UsageException">It would.</exception>
    public async Task CheckTypeAsync()
    {
        // Brokers before Apache Kafka 4.0 may describe a group that has only offsets as dead.
        if (LacksType && await ReadVisibleAsync() is [])
            throw new UsageException(
                $"group '{group}' does not exist. To create it, name its type with --type {ConsumerType} or --type {ShareType}"
            );
    }

    /// <summary>Returns the sentence about a group with offsets in topics that the user may not describe.</summary>
    public static string ExplainHidden(string group) =>
        $"group '{group}' has offsets in topics that this user may not describe: Describe on each of its topics is needed";

    /// <summary>Returns the offsets of all partitions that have one.</summary>
    /// <exception cref="KafkaException">The user may not describe all their topics. Only brokers of Moldau tell that.</exception>
    public Task<IReadOnlyList<CommittedOffset>> ReadAsync() =>
        ReadAsync(() => throw new KafkaException(ErrorCode.TopicAuthorizationFailed, ExplainHidden(group)));

    /// <summary>Returns the offsets in the topics that the user may describe, for a caller that needs only some that it can name.</summary>
    public Task<IReadOnlyList<CommittedOffset>> ReadVisibleAsync() => ReadAsync(static () => { });

    /// <summary>Sets offsets. The results have the error of each partition.</summary>
    /// <exception cref="UsageException">As with <see cref="CheckTypeAsync"/>.</exception>
    public async Task<IReadOnlyList<CommittedOffset>> WriteAsync(List<CommittedOffset> offsets)
    {
        await CheckTypeAsync();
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

    private async Task<IReadOnlyList<CommittedOffset>> ReadAsync(Action hidesTopics) =>
        IsShare
            ?
            [
                .. (await cluster.Admin.ShareGroups.AllOffsetsAsync(group, hidesTopics, cluster.Cancellation)).Select(
                    static each => new CommittedOffset(each.Partition, each.StartOffset, each.LeaderEpoch, Error: each.Error)
                ),
            ]
            : await cluster.Admin.Groups.AllOffsetsAsync(group, hidesTopics, cluster.Cancellation);
}
