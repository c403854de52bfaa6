using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group describe</c>.</summary>
internal static class GroupDescribeCommand
{
    private static readonly Argument<string> Name = new("GROUP") { Description = "The group." };

    public static Command Create() =>
        Session
            .SetAction(new Command("describe", "Show a group's committed offsets and consumer lag.") { Name }, RunAsync)
            .WithExamples("moldau group describe readers", "moldau group describe readers --json | jq '.partitions[].lag'");

    private static async Task<int> RunAsync(Session session)
    {
        string name = session.Parsed.GetValue(Name)!;
        GroupDescription group = await DescribedGroup.FindAsync(session, name);
        bool isShare = group.Type == GroupPositions.ShareType,
            hidesTopics = false;
        IReadOnlyList<GroupPartition> measured = await LagReader.ReadAsync(session, group, () => hidesTopics = true);
        Listing partitions = isShare ? SharePartitions(measured) : Partitions(measured);
        if (!isShare && !hidesTopics && partitions.Count == 0 && DescribedGroup.IsMissing(group))
            return GroupCommand.ReportMissing(name);
        Write(session, group, partitions);
        if (hidesTopics)
            Terminal.Warning(GroupPositions.ExplainHidden(name));
        return ExitCode.Success;
    }

    private static void Write(Session session, GroupDescription group, Listing partitions)
    {
        if (session.Json)
        {
            JsonText.Write(
                new JsonObject
                {
                    ["group"] = group.Id,
                    ["state"] = group.State,
                    ["protocol"] = group.Protocol,
                    ["coordinator"] = group.Coordinator,
                    ["members"] = group.Members.Count,
                    ["partitions"] = partitions.ToJson(),
                    ["type"] = group.Type,
                }
            );
            return;
        }

        Console.Out.WriteLine(
            Terminal.Printable(
                $"Group {group.Id}  {group.State}  {Numbers.Count(group.Members.Count, "member")}  assignor {(group.Protocol.Length > 0 ? group.Protocol : "-")}  coordinator {group.Coordinator}  type {group.Type}"
            )
        );
        partitions.WriteText();
    }

    private static Listing SharePartitions(IReadOnlyList<GroupPartition> partitions)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Start", "start", true),
            new("Lag", "lag", true),
            new("Waiting", "waiting", true),
            new("Oldest (s)", "lagSeconds", true)
        );
        foreach (GroupPartition each in partitions)
        {
            long? lag = each.ShareLag >= 0 ? each.ShareLag : null;
            listing.Add(each.Partition.Topic, each.Partition.Partition, each.Committed, lag, each.Waiting, each.LagSeconds);
            if (each.ShareError != ErrorCode.None)
                throw Client.KafkaException.Of(
                    each.ShareError,
                    $"{each.Partition} of group '{each.Group}'",
                    ApiKey.DescribeShareGroupOffsets
                );
            if (each.Warning is { } warning)
                Terminal.Warning(warning);
        }

        return listing;
    }

    private static Listing Partitions(IReadOnlyList<GroupPartition> partitions)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Committed", "committed", true),
            new("End", "end", true),
            new("Lag", "lag", true),
            new("Member", "member"),
            new("Client", "clientId"),
            new("Host", "host"),
            new("Lag (s)", "lagSeconds", true)
        );
        foreach (GroupPartition each in partitions)
        {
            listing.Add(
                each.Partition.Topic,
                each.Partition.Partition,
                each.Committed,
                each.End,
                each.Lag,
                each.Owner?.Id,
                each.Owner?.ClientId,
                each.Owner?.Host,
                each.LagSeconds
            );
            if (each.Warning is { } warning)
                Terminal.Warning(warning);
        }

        if (LagText.ExplainUncommitted(partitions) is { } uncommitted)
            Terminal.Warning(uncommitted);
        return listing;
    }
}
