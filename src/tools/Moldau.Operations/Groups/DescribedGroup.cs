using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Operations.Groups;

/// <summary>Looks up a group, and checks the answer.</summary>
internal static class DescribedGroup
{
    /// <summary>Returns the description of a group.</summary>
    /// <exception cref="KafkaException">The coordinator refuses to describe it.</exception>
    public static async Task<GroupDescription> FindAsync(IClusterAccess session, string name)
    {
        GroupDescription group = await session.Admin.Groups.DescribeAsync(name, session.Cancellation);
        return group.Error is ErrorCode.None or ErrorCode.GroupIdNotFound
            ? group
            : throw KafkaException.Of(group.Error, $"group '{name}'", ApiKey.DescribeGroups);
    }

    /// <summary>Returns whether there is no such group. It may have committed offsets nevertheless.</summary>
    public static bool IsMissing(GroupDescription group) => group.Members.Count == 0 && group.State is "Dead" or "";
}
