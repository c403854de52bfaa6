using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic moves</c>.</summary>
internal static class TopicMovesCommand
{
    public static Command Create() =>
        Session
            .SetAction(new Command("moves", "List the partition reassignments in progress."), RunAsync)
            .WithExamples("moldau topic moves");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Replicas", "replicas"),
            new("Adding", "adding"),
            new("Removing", "removing")
        );
        foreach (PartitionReassignment move in await session.Admin.Replicas.ListReassignmentsAsync(session.Cancellation))
        {
            listing.Add(
                move.Partition.Topic,
                move.Partition.Partition,
                string.Join(',', move.Replicas),
                string.Join(',', move.Adding),
                string.Join(',', move.Removing)
            );
        }

        listing.Write(session.Json, ifEmpty: "No partition is being moved.");
        return ExitCode.Success;
    }
}
