using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Creates, grows, trims and deletes topics.</summary>
internal static class TopicActions
{
    private const string Section = "topics",
        Before = "Before";

    private const int BrokerDefault = -1;

    /// <summary>Gets the subjects of a form that changes a topic.</summary>
    public static Field[] Subjects { get; } = [Field.Subject("topic", "Topic"), Field.Subject(FormRequest.TopicId)];

    public static Form Create { get; } =
        new(
            "create-topic",
            "Create topic",
            "Create",
            CreateAsync,
            new Field("name", "Name")
            {
                IsRequired = true,
                IsWide = true,
                Errors = [ErrorCode.InvalidTopicException, ErrorCode.TopicAlreadyExists, ErrorCode.TopicAuthorizationFailed],
            },
            new("partitions", "Partitions")
            {
                Placeholder = "default",
                Errors = [ErrorCode.InvalidPartitions],
                Phrases = ["partitions, and it allows", "partitions per request"],
            },
            new("replicas", "Replication factor")
            {
                Placeholder = "default",
                Errors = [ErrorCode.InvalidReplicationFactor],
                Phrases = ["the replication factor is"],
            },
            new("settings", "Configs")
            {
                IsWide = true,
                Placeholder = "cleanup.policy=compact,delete, retention.ms=3d",
                Errors = [ErrorCode.InvalidConfig],
                Phrases = [", and the policy '", "retention.bytes times"],
            }
        )
        {
            Section = Section,
            Emphasis = Emphasis.Primary,
        };

    public static Form AddPartitions { get; } =
        new(
            "add-partitions",
            "Add partitions",
            "Add",
            AddPartitionsAsync,
            [
                .. Subjects,
                new("partitions", "Total partitions")
                {
                    IsRequired = true,
                    Errors = [ErrorCode.InvalidPartitions, ErrorCode.PolicyViolation],
                },
            ]
        )
        {
            Section = Section,
            Hint = "New records of a key can go to another partition than its earlier ones.",
        };

    public static Form Trim { get; } =
        new(
            "trim-topic",
            "Empty or trim",
            "Delete records",
            TrimAsync,
            [
                .. Subjects,
                new("before", Before)
                {
                    IsRequired = true,
                    Initial = "end",
                    Placeholder = "end, an offset, a time or -3d",
                },
                new("partition", "Partition") { Placeholder = "all" },
                Field.Confirmation("the name of the topic"),
            ]
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
            Hint =
                "Deletes the records before an offset, a time (UTC) or an age such as -3d; 'end' empties the topic. Configs and committed offsets stay.",
        };

    public static Form Delete { get; } =
        new(
            "delete-topic",
            "Delete topic",
            "Delete topic and records",
            DeleteAsync,
            [.. Subjects, Field.Confirmation("the name of the topic")]
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
        };

    /// <summary>Returns the values of <see cref="Subjects"/>.</summary>
    public static (string Name, string Value)[] SubjectsOf(TopicMetadata topic) =>
        [("topic", topic.Name), (FormRequest.TopicId, $"{topic.Id}")];

    /// <summary>Returns the partition that a form names; null if it names none.</summary>
    /// <exception cref="PageException">The topic has no such partition.</exception>
    public static int? PartitionOf(FormRequest form, TopicMetadata topic) =>
        form.Number("partition") is { } number ? PartitionsOf(topic, "partition", [number])[0].Partition : null;

    /// <summary>Returns the partitions of a topic that a field has named.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="field">The field.</param>
    /// <param name="numbers">The numbers; null for all.</param>
    /// <exception cref="PageException">The topic has no such partition.</exception>
    public static List<TopicPartition> PartitionsOf(TopicMetadata topic, string field, int[]? numbers)
    {
        int last = topic.Partitions.Count - 1;
        if (numbers?.Max() is { } highest && highest > last)
            throw PageRequest.Mistake(field, $"The topic has no partition {highest}: its last one is {last}.");
        return [.. (numbers?.Distinct() ?? Enumerable.Range(0, last + 1)).Select(number => new TopicPartition(topic.Name, number))];
    }

    private static async Task<Outcome> CreateAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        var topic = new NewTopic(
            form.Required("name").Trim(),
            form.Number("partitions") ?? BrokerDefault,
            (short)Math.Min(form.Number("replicas") ?? BrokerDefault, short.MaxValue)
        )
        {
            Configs = form.Parse("settings", static text => KeyValueParser.ParseConfigs("Configs", KeyValueParser.Split(text))),
        };
        if (topic.Configs.Count > 0)
        {
            // Only the cluster knows the default replication factor.
            await form.CheckAsync(async check =>
                TopicCheck.OfCreation(
                    check,
                    topic.Configs,
                    await cluster.Admin.Topics.CreateAsync([topic], validateOnly: true, cluster.Cancellation),
                    topic.ReplicationFactor
                )
            );
        }

        (await cluster.Admin.Topics.CreateAsync([topic], cancellation: cluster.Cancellation))[0].ThrowIfFailed();
        return await form.ReadBackAsync(AddressOf(topic.Name), $"Topic {topic.Name} is created.", async () =>
            await DescribeAsync(cluster, topic.Name) is { Error: ErrorCode.None } found
            && found.Partitions.All(static each => each.LeaderId >= 0)
        );
    }

    private static async Task<Outcome> AddPartitionsAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        int total = form.Number("partitions") ?? throw PageRequest.Mistake("partitions", "How many partitions shall the topic have?");
        string topic = (await form.FindTopicAsync()).Name;
        await form.CheckAsync(async check =>
        {
            // A change that the cluster refuses needs no warning.
            (await cluster.Admin.Topics.AddPartitionsAsync(topic, total, validateOnly: true, cluster.Cancellation)).ThrowIfFailed();
            await TopicCheck.BeforeChangeAsync(check, topic, [], total);
        });
        (await cluster.Admin.Topics.AddPartitionsAsync(topic, total, cancellation: cluster.Cancellation)).ThrowIfFailed();
        return await form.ReadBackAsync(AddressOf(topic), $"Topic {topic} has {Numbers.Of(total, "partition")}.", async () =>
            (await DescribeAsync(cluster, topic)).Partitions.Count >= total
        );
    }

    private static async Task<Outcome> TrimAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        OffsetArgument position = form.Parse("before", text => OffsetArgument.Parse(Before, text, cluster.Time));
        form.Confirmed("topic");
        TopicMetadata topic = await form.FindTopicAsync();
        List<TopicPartition> partitions = PartitionsOf(topic, "partition", form.Number("partition") is { } only ? [only] : null);
        position = await position.OrMillisecondsAsync(cluster, partitions);
        ThrowIfFailed(await TopicTrim.FindInvalidAsync(cluster, partitions, position), "Nothing was deleted");
        Dictionary<TopicPartition, long> before = await TopicTrim.ResolveAsync(cluster, partitions, position),
            starts = await LogOffsets.ListAsync(cluster, partitions, OffsetSpec.Earliest);
        long Deleted(IEnumerable<ListedOffset> results) => results.Sum(each => Math.Max(0, each.Offset - starts[each.Partition]));
        await form.CheckAsync(async check =>
        {
            if (TopicTrim.FindFutureWarning(Before, position, cluster.Time) is { } future)
                check.Warn(future);
            string time = position.Time is { } given ? $": those from before {Numbers.Time(given.ToUnixTimeMilliseconds())} UTC" : "";
            check.Warn(
                $"this deletes {Numbers.Of(Deleted(await TopicTrim.ForecastAsync(cluster, before)), "record")} of {topic.Name}{time}"
            );
            await new TopicReaders(check).BeforeTrimAsync(before);
        });
        var space = new FreedSpace(form.Afterwards);
        await space.MeasureAsync(partitions);
        IReadOnlyList<ListedOffset> results = await cluster.Admin.Partitions.DeleteRecordsAsync(before, cluster.Cancellation);
        ThrowIfFailed(
            results,
            results.Any(static each => each.Error == ErrorCode.None) ? "Only the other partitions were trimmed" : "Nothing was deleted"
        );
        await space.CompareAsync(results);
        return await form.ReadBackAsync(
            AddressOf(topic.Name),
            $"Deleted {Numbers.Of(Deleted(results), "record")} of {topic.Name}.",
            async () =>
                await LogOffsets.ListAsync(cluster, partitions, OffsetSpec.Earliest) is var now
                && results.All(each => now[each.Partition] >= each.Offset)
        );
    }

    private static void ThrowIfFailed(IEnumerable<ListedOffset> results, string effect)
    {
        if (results.FirstOrDefault(static each => each.Error != ErrorCode.None) is not { } failed)
            return;
        throw new PageException(
            AccessErrors.IsRefusal(failed.Error) ? 403 : 409,
            $"{failed.Partition}: {TopicTrim.Explain(failed.Error)}. {effect}."
        )
        {
            Field = failed.Error == ErrorCode.OffsetOutOfRange ? "before" : null,
        };
    }

    private static async Task<Outcome> DeleteAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        form.Confirmed("topic");
        TopicMetadata topic = await form.FindTopicAsync();
        await form.CheckAsync(check => TopicCheck.BeforeDeletionAsync(check, [topic.Name]));
        (await cluster.Admin.Topics.DeleteAsync([topic.Name], cluster.Cancellation))[0].ThrowIfFailed();
        return await form.ReadBackAsync(Section, $"Topic {topic.Name} is deleted.", async () =>
        {
            TopicMetadata now = await DescribeAsync(cluster, topic.Name);
            bool isAnother = now.Error == ErrorCode.None && now.Id != topic.Id;
            if (isAnother)
                form.Afterwards.Warn($"a client has created {topic.Name} again");
            return isAnother || now.Error == ErrorCode.UnknownTopicOrPartition;
        });
    }

    private static async Task<TopicMetadata> DescribeAsync(IClusterAccess cluster, string topic) =>
        (await cluster.Admin.Topics.DescribeAsync([topic], cluster.Cancellation))[0];

    private static string AddressOf(string topic) => Cell.Topic(topic).Link!;
}
