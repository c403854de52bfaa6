using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group members</c>.</summary>
internal static class GroupMembersCommand
{
    private static readonly Argument<string> Name = new("GROUP") { Description = "The group." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("members", "Show the members of a group and the partitions or tasks assigned to each.") { Name },
                RunAsync
            )
            .WithExamples("moldau group members readers");

    private static async Task<int> RunAsync(Session session)
    {
        GroupDescription group = await DescribedGroup.FindAsync(session, session.Parsed.GetValue(Name)!);
        if (DescribedGroup.IsMissing(group))
            return GroupCommand.ReportMissing(group.Id);
        var listing = new Listing(
            new("Member", "member"),
            new("Instance", "instanceId"),
            new("Client", "clientId"),
            new("Host", "host"),
            new("Partitions", "partitions"),
            new("Epoch", "epoch", true),
            new("Tasks", "tasks")
        );
        foreach (MemberDescription member in group.Members)
        {
            listing.Add(
                member.Id,
                member.InstanceId,
                member.ClientId,
                member.Host,
                JsonArrays.Of(member.Assignment.Select(static partition => partition.ToString())),
                member.Epoch >= 0 ? member.Epoch : null,
                JsonArrays.Of(member.Tasks.Select(Describe))
            );
        }

        listing.Write(session.Json, ifEmpty: $"Group '{group.Id}' has no members.");
        return ExitCode.Success;
    }

    private static string Describe(StreamsTask task) =>
        task.Role switch
        {
            StreamsTaskRole.Standby => $"{task} (standby)",
            StreamsTaskRole.Warmup => $"{task} (warm-up)",
            _ => $"{task}",
        };
}
