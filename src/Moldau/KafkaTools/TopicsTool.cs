using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-topics</c>.</summary>
internal sealed class TopicsTool(ToolLine line, ToolCluster cluster)
{
    public static KafkaTool Create() =>
        new(
            "Create, list, describe, extend and delete topics.",
            RunAsync,
            ToolCluster.Server,
            ToolCluster.Config,
            new("list", "Print the names of topics."),
            new("describe", "Print the configs and partitions of topics."),
            new("create", "Create a topic."),
            new("alter", "Add partitions to topics."),
            new("delete", "Delete topics."),
            new("topic NAME", "The topic; a regular expression, except with --create."),
            new("topic-id ID", "The id of the topic to describe."),
            new("partitions N", "The number of partitions."),
            new("replication-factor N", "The number of replicas of each partition."),
            new("replica-assignment 1:2,2:3", "The brokers of each partition."),
            new("config KEY=VALUE", "A config of the new topic; repeatable."),
            new("delete-config KEY", "Has no effect, as in Kafka 4; use kafka-configs."),
            new("if-exists", "Succeed if no topic matches."),
            new("if-not-exists", "Succeed if the topic exists already."),
            new("exclude-internal", "Leave out internal topics."),
            new("topics-with-overrides", "Describe only topics whose configs differ from the defaults."),
            new("under-replicated-partitions", "Describe only partitions with replicas outside the ISR."),
            new("unavailable-partitions", "Describe only partitions without a leader."),
            new("under-min-isr-partitions", "Describe only partitions below min.insync.replicas."),
            new("at-min-isr-partitions", "Describe only partitions at min.insync.replicas."),
            new("partition-size-limit-per-response N", "How many partitions to describe in one request.")
        );

    private static async Task<int> RunAsync(ToolLine line)
    {
        string action = line.OneOf("list", "describe", "create", "alter", "delete");
        Check(line, action);
        await using var cluster = new ToolCluster(line);
        var tool = new TopicsTool(line, cluster);
        try
        {
            await (
                action switch
                {
                    "list" => tool.ListAsync(),
                    "describe" => tool.DescribeAsync(),
                    "create" => tool.CreateAsync(),
                    "alter" => tool.AlterAsync(),
                    _ => tool.DeleteAsync(),
                }
            );
            return ExitCode.Success;
        }
        catch (Exception e) when (JavaException.From(e) is { } failure)
        {
            Console.WriteLine($"Error while executing topic command : {failure.Message}");
            throw failure;
        }
    }

    private static void Check(ToolLine line, string action)
    {
        if (action is not ("list" or "describe"))
            line.Needs(action, "topic");
        if (action == "create")
            line.Excludes("replica-assignment", "partitions", "replication-factor");
        if (action == "alter" && line.Has("config"))
            throw new ToolUsageException("--alter does not take --config: use kafka-configs to change the configs of a topic");
        if (line.Has("delete-config"))
            Terminal.Warning("--delete-config has no effect: use kafka-configs to change the configs of a topic");
        line.Needs("alter", "partitions");
        line.Needs("config", "create");
        line.Needs("partitions", "create", "alter");
        line.Needs("replica-assignment", "create", "alter");
        line.Needs("replication-factor", "create");
        line.Needs("if-not-exists", "create");
        line.Needs("if-exists", "alter", "delete", "describe");
        line.Needs("if-exists", "topic", "topic-id");
        line.Needs("exclude-internal", "list", "describe");
        line.Excludes("topics-with-overrides", TopicReport.PartitionFilters);
        foreach (string filter in TopicReport.PartitionFilters.Append("topics-with-overrides"))
            line.Needs(filter, "describe");
    }

    private async Task ListAsync() =>
        Console.WriteLine(string.Join('\n', (await MatchingAsync(line.Text("topic"))).Select(static topic => topic.Name)));

    private async Task CreateAsync()
    {
        string name = line.Required("topic");
        (int? partitions, int? replicas) = (line.Number<int>("partitions"), line.Number<int>("replication-factor"));
        var topic = new NewTopic(name, partitions ?? -1, (short)(replicas ?? -1))
        {
            Assignment = ReadAssignment(),
            Configs = ReadConfigs(),
        };
        if (Metadata.TopicNames.HasCollisionCharacters(name))
            Console.WriteLine(
                "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
                    + "To avoid issues it is best to use either, but not both."
            );
        if (replicas is < 1 or > short.MaxValue)
            throw JavaException.IllegalArgument($"The replication factor must be between 1 and {short.MaxValue} inclusive");
        if (partitions < 1)
            throw JavaException.IllegalArgument("The partitions must be greater than 0");
        if (name.Length == 0)
            throw JavaException.Of(ErrorCode.InvalidTopicException, "The given topic name '' cannot be represented in a request.");
        await cluster.ConnectAsync("createTopics");
        TopicCreation result = (await cluster.Admin.Topics.CreateAsync([topic]))[0];
        if (result.Error == ErrorCode.TopicAlreadyExists && line.Has("if-not-exists"))
            return;
        // Kafka's tool parses the values itself, and so has another exception for them than the broker.
        if (
            result is { Error: ErrorCode.InvalidConfig, Message: { } reason }
            && reason.StartsWith("Invalid value", StringComparison.Ordinal)
        )
            throw JavaException.InvalidSetting(reason);
        JavaException.ThrowIfFailed(result.Error, result.Message);
        Console.WriteLine($"Created topic {name}.");
    }

    private async Task AlterAsync()
    {
        int total = line.Number<int>("partitions")!.Value;
        int[][]? assignment = ReadAssignment();
        List<ItemResult> results = [];
        foreach (TopicMetadata topic in await ExistingAsync())
            results.Add(
                assignment is null
                    ? await cluster.Admin.Topics.AddPartitionsAsync(topic.Name, total)
                    : await cluster.Admin.Topics.AddPartitionsAsync(topic.Name, total, [.. assignment.Skip(topic.Partitions.Count)])
            );
        results.ForEach(static result => JavaException.ThrowIfFailed(result.Error, result.Message));
    }

    private async Task DeleteAsync()
    {
        string[] names = [.. (await ExistingAsync()).Select(static topic => topic.Name)];
        foreach (ItemResult result in names.Length == 0 ? [] : await cluster.Admin.Topics.DeleteAsync(names))
            JavaException.ThrowIfFailed(result.Error, result.Message);
    }

    private async Task DescribeAsync()
    {
        if (line.Has("if-exists") && line.Has("topic") && line.Has("topic-id"))
            Console.WriteLine(
                "Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID"
            );
        Uuid id = Uuid.Zero;
        if (line.Text("topic-id") is { } text && !Uuid.TryParse(text, out id))
            throw JavaException.IllegalArgument($"Input string `{text}` is not a base64-encoded UUID of 16 bytes");
        bool isById = id != Uuid.Zero;
        TopicMetadata[] topics = isById ? Array.FindAll(await MatchingAsync(null), topic => topic.Id == id) : await ExistingAsync();
        if (topics.Length > 0)
            await new TopicReport(line, cluster).PrintAsync(topics, showsElr: !isById);
        else if (isById && !line.Has("if-exists"))
            throw JavaException.IllegalArgument($"TopicId '{id}' does not exist as expected");
    }

    private async Task<TopicMetadata[]> MatchingAsync(string? expression)
    {
        Func<string, bool> matches = JavaText.TopicFilter(expression);
        bool hidesInternal = line.Has("exclude-internal");
        await cluster.ConnectAsync("listTopics");
        return
        [
            .. (await cluster.Admin.Topics.ListAsync()).Where(topic =>
                matches(topic.Name) && !(hidesInternal && Metadata.TopicNames.IsInternal(topic.Name))
            ),
        ];
    }

    private async Task<TopicMetadata[]> ExistingAsync()
    {
        string? expression = line.Text("topic");
        TopicMetadata[] found = await MatchingAsync(expression);
        return found.Length > 0 || string.IsNullOrEmpty(expression) || line.Has("if-exists")
            ? found
            : throw JavaException.IllegalArgument($"Topic '{expression}' does not exist as expected");
    }

    private Dictionary<string, string> ReadConfigs()
    {
        Dictionary<string, string> configs = [];
        foreach (string pair in line.All("config"))
        {
            if (JavaText.TrimSplit(pair.Split('=', StringSplitOptions.TrimEntries)) is not [var key, var value])
                throw JavaException.IllegalArgument(
                    "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\"."
                );
            configs[key] = value;
        }

        return configs;
    }

    private int[][]? ReadAssignment()
    {
        if (line.Text("replica-assignment") is not { Length: > 0 } text)
            return null;
        int[][] partitions =
        [
            .. JavaText
                .TrimSplit(text.Split(','))
                .Select(static each =>
                    Array.ConvertAll(each.Split(':'), static id => ToolLine.ParseNumber<int>(id, "--replica-assignment"))
                ),
        ];
        foreach ((int number, int[] brokers) in partitions.Index())
        {
            int[] repeated = [.. brokers.CountBy(static id => id).Where(static id => id.Value > 1).Select(static id => id.Key)];
            if (repeated.Length > 0)
                throw new JavaException(
                    "org.apache.kafka.server.common.AdminCommandFailedException",
                    $"Partition replica lists may not contain duplicate entries: {string.Join(',', repeated)}"
                );
            if (brokers.Length != partitions[0].Length)
                throw new JavaException(
                    "org.apache.kafka.server.common.AdminOperationException",
                    $"Partition {number} has different replication factor: [{string.Join(", ", brokers)}]"
                );
        }

        return partitions;
    }
}
