using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Changes where groups read, and deletes them.</summary>
internal static class GroupActions
{
    private const string Section = "groups";

    private static readonly Field Group = Field.Subject("id", "Group");

    /// <summary>Gets the form that leads to <see cref="Pages.OffsetsPage"/>.</summary>
    public static Form Reset { get; } =
        new(
            "reset-group",
            "Reset offsets",
            "Preview",
            PreviewAsync,
            Group,
            new("to", "To")
            {
                IsRequired = true,
                IsWide = true,
                Placeholder = "beginning, end, an offset, -1h30m or a time",
            },
            new("topic", "Topic or partitions") { Placeholder = "all, orders or orders:0,2" }
        )
        {
            Section = Section,
            Hint = "A time without a zone is UTC. The next page shows the new offsets, and asks.",
        };

    /// <summary>Gets the form that sets the offsets that <see cref="Pages.OffsetsPage"/> has shown.</summary>
    public static Form ConfirmReset { get; } =
        new("move-group", "Reset offsets", "Confirm reset", ResetAsync, Group, new("offsets", "", FieldKind.Hidden)) { Section = Section };

    public static Form Delete { get; } =
        new("delete-group", "Delete group", "Delete group and offsets", DeleteAsync, Group, Field.Confirmation("the name of the group"))
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
        };

    /// <summary>Returns a reset as a form sends it: the topic, the partition, the new and the present offset on each line.</summary>
    public static string Text(IEnumerable<OffsetMove> moves) =>
        string.Join(
            '\n',
            moves.Select(static each =>
                string.Create(CultureInfo.InvariantCulture, $"{each.Partition.Topic}:{each.Partition.Partition}:{each.After}:{each.Before}")
            )
        );

    private static async Task<Outcome> PreviewAsync(FormRequest form)
    {
        await ResetPlan.FindAsync(form);
        return new Outcome($"offsets{FormFields.QueryOf([("id", form.Exact("id")), ("to", form["to"]), ("topic", form["topic"])])}", "");
    }

    private static async Task<Outcome> ResetAsync(FormRequest form)
    {
        string group = form.Required("id");
        (TopicPartition Partition, long After, long Before)[] moves = [.. form.Required("offsets").Split('\n').Select(Parse)];
        GroupPositions positions = await GroupPositions.OpenAsync(form.Cluster, group);
        if (positions.HasMembers)
            throw HasMembers(group);
        // A commit would create the group, or give it a topic that it has lost.
        Dictionary<TopicPartition, long> present = await ResetPlan.OffsetsOfAsync(positions);
        if (moves.Select(static each => each.Partition.Topic).Except(present.Keys.Select(static each => each.Topic)).Any())
            throw new PageException(404, $"Group '{group}' has none of these offsets any more: it was deleted, or one of its topics was.");
        if (!moves.All(each => present.GetValueOrDefault(each.Partition, ResetPlan.NoOffset) == each.Before))
            throw new PageException(409, $"The offsets of group '{group}' have changed since the preview. Begin the reset again.");
        IReadOnlyList<CommittedOffset> results = await positions.WriteAsync([
            .. moves.Select(static each => new CommittedOffset(each.Partition, each.After)),
        ]);
        if (results.FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed)
            throw Explain(group, failed, isPartial: results.Any(static each => each.Error == ErrorCode.None));
        return await form.ReadBackAsync(
            Cell.Group(group).Link!,
            $"Group {Names.Shown(group)} is reset in {Numbers.Of(moves.Length, "partition")}.",
            async () =>
                await ResetPlan.OffsetsOfAsync(positions) is var now
                && moves.All(each => now.GetValueOrDefault(each.Partition, ResetPlan.NoOffset) == each.After)
        );
    }

    private static async Task<Outcome> DeleteAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        string group = form.Confirmed("id");
        (await cluster.Admin.Groups.DeleteAsync(group, cluster.Cancellation)).ThrowIfFailed();
        return await form.ReadBackAsync(Section, $"Group {Names.Shown(group)} is deleted.", async () =>
            DescribedGroup.IsMissing(await DescribedGroup.FindAsync(cluster, group))
        );
    }

    private static PageException HasMembers(string group) => new(409, $"Group '{group}' has members: stop its consumers first.");

    private static PageException Explain(string group, CommittedOffset failed, bool isPartial) =>
        failed.Error is ErrorCode.UnknownMemberId or ErrorCode.NonEmptyGroup
            ? HasMembers(group)
            : new PageException(
                AccessErrors.IsRefusal(failed.Error) ? 403 : 409,
                $"{failed.Partition}: {AccessErrors.Explain(failed.Error, ApiKey.OffsetCommit)}.{(isPartial ? " Other partitions were reset." : "")}"
            );

    private static (TopicPartition, long, long) Parse(string line) =>
        line.Split(':') is [var topic, var partition, var after, var before]
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        && long.TryParse(after, NumberStyles.None, CultureInfo.InvariantCulture, out long next)
        && long.TryParse(before, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long present)
            ? (new TopicPartition(topic, number), next, present)
            : throw new PageException(400, "The offsets are damaged. Begin again with the page of the group.");
}
