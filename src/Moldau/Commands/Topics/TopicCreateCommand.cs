using System.CommandLine;
using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic create</c>.</summary>
internal static class TopicCreateCommand
{
    private const short BrokerDefault = -1;

    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description = "The names of the new topics.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<int?> Partitions = new("--partitions", "-p")
    {
        Description = "The number of partitions. Default: num.partitions of the broker.",
        HelpName = "N",
    };
    public static readonly Option<short?> Replication = new("--replication-factor", "-r")
    {
        Description = "The number of replicas of each partition. Default: default.replication.factor of the broker.",
        HelpName = "N",
    };
    private static readonly Option<string[]> Configs = new("--config", "-c")
    {
        Description = "Set a configuration key; repeatable. 'moldau config docs --kind topic' lists the keys.",
        HelpName = "KEY=VALUE",
    };
    private static readonly Option<string?> Assignment = new("--assignment")
    {
        Description = "The replicas of each partition, as broker ids: 1:2,2:1 creates two partitions on brokers 1 and 2.",
        HelpName = "ID:ID,...",
    };
    private static readonly Option<bool> IfNotExists = new("--if-not-exists") { Description = "Succeed if the topic exists." };
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Let the broker check the request, without creating a topic.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("create", "Create topics.") { Names, Partitions, Replication, Configs, Assignment, IfNotExists, DryRun },
                RunAsync
            )
            .WithExamples(
                "moldau topic create lines --partitions 6",
                "moldau topic create state -c cleanup.policy=compact -c min.cleanable.dirty.ratio=0.1"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        Dictionary<string, string> configs = KeyValueParser.ParseConfigs("--config", parsed.GetValue(Configs)!);
        IReadOnlyList<IReadOnlyList<int>>? assignment = parsed.GetValue(Assignment) is { } text ? ParseAssignment(text) : null;
        int partitions = parsed.GetValue(Partitions) ?? BrokerDefault;
        short factor = parsed.GetValue(Replication) ?? BrokerDefault;
        List<NewTopic> topics =
        [
            .. parsed
                .GetValue(Names)!
                .Select(name => new NewTopic(name, partitions, factor) { Configs = configs, Assignment = assignment }),
        ];
        bool dryRun = parsed.GetValue(DryRun);
        var report = new ResultReport(session.Json, dryRun ? "could create" : "created");
        IReadOnlyList<TopicCreation> results = await session.Admin.Topics.CreateAsync(topics, dryRun, session.Cancellation);
        TopicCheck.OfCreation(session.Check, configs, results, assignment?[0].Count ?? factor);
        foreach (TopicCreation result in results)
        {
            if (result.Error != ErrorCode.TopicAlreadyExists || !parsed.GetValue(IfNotExists))
            {
                report.Add(result.Name, result.Error, result.Message);
                continue;
            }

            report.AddUnchanged(result.Name, "exists already");
            await session.Check.RunAsync($"whether {result.Name} is as asked", () =>
                CompareAsync(session, result.Name, configs, assignment)
            );
        }

        return report.Complete();
    }

    private static async Task CompareAsync(
        Session session,
        string name,
        Dictionary<string, string> configs,
        IReadOnlyList<IReadOnlyList<int>>? assignment
    )
    {
        TopicMetadata topic = (await session.Admin.Topics.DescribeAsync([name], session.Cancellation))[0];
        IReadOnlyList<ConfigEntry> entries = configs.Count == 0 ? [] : await DescribedTopic.ConfigsAsync(session, name);
        (string What, string Asked, string? Found)[] values =
        [
            ("the partition count", $"{assignment?.Count ?? session.Parsed.GetValue(Partitions)}", $"{topic.Partitions.Count}"),
            (
                "the replication factor",
                $"{assignment?[0].Count ?? session.Parsed.GetValue(Replication)}",
                $"{topic.Partition(0)?.Replicas.Count}"
            ),
            .. configs.Select(each => (each.Key, each.Value, entries.FirstOrDefault(entry => entry.Name == each.Key)?.Value)),
        ];
        foreach ((string what, string asked, string? found) in values.Where(each => topic.Error == ErrorCode.None && each.Asked.Length > 0))
        {
            if (!asked.Equals(found, StringComparison.OrdinalIgnoreCase))
                Terminal.Warning($"{what} of {name} is {found ?? "not set"}, and not {asked}. 'moldau topic alter' changes it");
        }
    }

    private static List<IReadOnlyList<int>> ParseAssignment(string text)
    {
        List<IReadOnlyList<int>> partitions = [];
        foreach (string partition in text.Split(','))
        {
            List<int> brokers = [];
            foreach (string broker in partition.Split(':'))
            {
                if (!int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out int id))
                    throw new UsageException($"--assignment {text}: '{broker}' is not a broker id");
                brokers.Add(id);
            }

            partitions.Add(brokers);
        }

        return partitions;
    }
}
