using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group reset</c>.</summary>
internal static class GroupResetCommand
{
    private static readonly Argument<string> Name = new("GROUP") { Description = "The group. It must have no members." };
    private static readonly Option<string[]> Topics = new("--topic", "-t")
    {
        Description = "Only this topic or some of its partitions; repeatable. Default: all partitions with a committed offset.",
        HelpName = PartitionArguments.Syntax,
    };

    private static readonly Option<string?> Type = new Option<string?>("--type")
    {
        Description = "The type of the group, which is needed if it does not exist yet.",
    }.AcceptOnlyFromAmong(GroupPositions.ConsumerType, GroupPositions.ShareType);

    public static Command Create() =>
        Session
            .SetAction(
                new Command("reset", "Reset a group's committed offsets, or the start offsets of a share group.")
                {
                    Name,
                    Topics,
                    Type,
                    NewOffsets.To,
                    NewOffsets.By,
                    NewOffsets.FromGroup,
                    NewOffsets.FromFile,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau group reset readers --to beginning --dry-run",
                "moldau group reset readers --topic lines:0,2 --to 2026-01-31T12:00:00Z",
                "moldau group reset readers --to -1h30m",
                "moldau group reset readers --by -100",
                "moldau group reset new-readers --type consumer --from-group readers",
                "moldau group reset workers --type share --topic jobs --to beginning"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        string group = parsed.GetValue(Name)!;
        NewOffsets.Check(parsed);
        GroupPositions positions = await GroupPositions.OpenAsync(session, group, parsed.GetValue(Type));
        string[] topics = parsed.GetValue(Topics)!;
        IReadOnlyList<TopicPartition>? selected = topics.Length > 0 ? await PartitionArguments.ResolveAsync(session, topics) : null;
        Dictionary<TopicPartition, long> committed = (
            await (selected is null ? positions.ReadAsync() : positions.ReadVisibleAsync())
        ).ToDictionary(static each => each.Partition, static each => each.Offset);
        List<CommittedOffset> target = await new NewOffsets(session, group, committed).FindAsync(selected);
        bool dryRun = DryRun.IsRequested(session);
        if (dryRun)
            await positions.CheckTypeAsync();
        IReadOnlyList<CommittedOffset> results = dryRun ? target : await positions.WriteAsync(target);
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Before", "before", true),
            new("After", "after", true),
            new("Error", "error")
        );
        foreach (CommittedOffset each in results.OrderBy(static each => each.Partition, TopicOrder.Partitions))
        {
            long? before = committed.TryGetValue(each.Partition, out long offset) && offset >= 0 ? offset : null;
            listing.Add(
                each.Partition.Topic,
                each.Partition.Partition,
                before,
                each.Offset,
                each.Error == ErrorCode.None ? null : each.Error.KafkaName()
            );
        }

        listing.Write(session.Json);
        if (dryRun && positions.HasMembers)
            Terminal.Warning($"group '{group}' has members: the reset is refused until its consumers have stopped");
        if (dryRun && Terminal.IsInteractive)
            Console.Error.WriteLine("Nothing was changed. Repeat without --dry-run to apply.");
        if (results.FirstOrDefault(static each => each.Error != ErrorCode.None) is not { } failed)
            return ExitCode.Success;
        Terminal.Error(
            failed.Error is ErrorCode.UnknownMemberId or ErrorCode.NonEmptyGroup
                ? $"group '{group}' has members: stop its consumers first"
                : $"{failed.Partition}: {AccessErrors.Explain(failed.Error, ApiKey.OffsetCommit)}"
        );
        return ExitCode.Failure;
    }
}
