using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Metadata;
using Moldau.Operations;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic restore</c>.</summary>
internal static class TopicRestoreCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The deleted topic." };

    private static readonly Option<string?> Id = new("--id")
    {
        Description = "The id of the topic, if several of this name were deleted. Default: the one that was deleted last.",
        HelpName = "ID",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("restore", "Restore a deleted topic from the backup, with its records and configs.")
                {
                    Name,
                    Id,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau topic restore lines", "moldau topic restore lines --dry-run");

    private static async Task<int> RunAsync(Session session)
    {
        string? id = session.Parsed.GetValue(Id);
        if (id is not null && !Uuid.TryParse(id, out _))
            throw new UsageException($"--id {id}: expected the id of a topic, 22 characters");
        var topic = new NewTopic(session.Parsed.GetValue(Name)!, -1, -1)
        {
            Configs = new Dictionary<string, string> { [RestoredTopicId.Key] = id ?? "" },
        };
        var report = new ResultReport(session.Json, DryRun.Verb(session, "restored", "restore"));
        foreach (TopicCreation result in await session.Admin.Topics.CreateAsync([topic], DryRun.IsRequested(session), session.Cancellation))
            report.Add(result.Name, result.Error, result.Message);
        return report.Complete();
    }
}
