using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Actions;

/// <summary>Changes where groups read, and deletes them.</summary>
internal static class GroupActions
{
    /// <summary>Sets the offsets that <see cref="Pages.OffsetsPage"/> has shown.</summary>
    public static async Task<string> MoveAsync(PageRequest form)
    {
        string group = form.Required("id");
        GroupPositions positions = await GroupPositions.OpenAsync(form.Cluster, group);
        IReadOnlyList<CommittedOffset> results = await positions.WriteAsync([.. Parse(form.Required("offsets"))]);
        if (results.FirstOrDefault(static each => each.Error != ErrorCode.None) is not { } failed)
            return $"group?id={Uri.EscapeDataString(group)}";
        throw new PageException(
            AccessErrors.IsRefusal(failed.Error) ? 403 : 409,
            failed.Error is ErrorCode.UnknownMemberId or ErrorCode.NonEmptyGroup
                ? $"Group '{group}' has members: stop its consumers first."
                : $"{failed.Partition}: {AccessErrors.Explain(failed.Error, ApiKey.OffsetCommit)}."
        );
    }

    public static async Task<string> DeleteAsync(PageRequest form)
    {
        string group = form.Confirmed("id", "the name of the group", "delete it with its offsets");
        (await form.Cluster.Admin.Groups.DeleteAsync(group, form.Cluster.Cancellation)).ThrowIfFailed();
        return "groups";
    }

    /// <summary>Returns offsets as a form sends them: <c>orders:0:42</c> on each line.</summary>
    public static string Text(IEnumerable<CommittedOffset> offsets) =>
        string.Join(
            '\n',
            offsets.Select(static each =>
                string.Create(CultureInfo.InvariantCulture, $"{each.Partition.Topic}:{each.Partition.Partition}:{each.Offset}")
            )
        );

    private static IEnumerable<CommittedOffset> Parse(string text) =>
        text.Split('\n')
            .Select(static line =>
                line.Split(':') is [var topic, var partition, var offset]
                && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long next)
                    ? new CommittedOffset(new TopicPartition(topic, number), next)
                    : throw new PageException(400, "The offsets are damaged. Begin again with the page of the group.")
            );
}
