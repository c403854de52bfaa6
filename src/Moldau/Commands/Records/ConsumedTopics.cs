using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Records;

/// <summary>Represents the topics and partitions that <c>moldau consume</c> reads.</summary>
internal sealed class ConsumedTopics
{
    public static readonly Argument<string[]> Names = new("TOPIC")
    {
        Description = $"The topics to read, or patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly string[] given;
    private readonly IReadOnlyList<TopicMetadata> topics;

    private ConsumedTopics(string[] given, IReadOnlyList<TopicMetadata> topics, int[] numbers)
    {
        this.given = given;
        this.topics = topics;
        Partitions =
        [
            .. from topic in topics
            from number in numbers.Length > 0 ? numbers : topic.Partitions.Select(static partition => partition.Number)
            select topic.Partition(number) is null
                ? throw new UsageException(
                    $"--partition {number}: topic '{topic.Name}' has {Numbers.Count(topic.Partitions.Count, "partition")}"
                )
                : new TopicPartition(topic.Name, number),
        ];
    }

    /// <summary>Gets the selected partitions.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>Looks up the topics of a command line.</summary>
    /// <exception cref="UsageException">A topic does not have a selected partition.</exception>
    /// <exception cref="Client.KafkaException">A topic does not exist, or a pattern matches none.</exception>
    public static async Task<ConsumedTopics> FindAsync(Session session)
    {
        string[] given = session.Parsed.GetValue(Names)!,
            names = [.. (await NamePatterns.ExpandAsync(session, given)).Distinct(StringComparer.Ordinal)];
        IReadOnlyList<TopicMetadata> found = await session.Admin.Topics.DescribeAsync(names, session.Cancellation);
        if (found.FirstOrDefault(static topic => topic.Error != ErrorCode.None) is { } missing)
            throw new Client.KafkaException(
                missing.Error,
                $"topic '{missing.Name}': {AccessErrors.Explain(missing.Error, ApiKey.Metadata)}{(missing.Error == ErrorCode.UnknownTopicOrPartition ? "; 'moldau topic list' shows the existing topics" : "")}"
            );
        return new ConsumedTopics(given, found, session.Parsed.GetValue(PartitionArguments.Numbers)!);
    }

    /// <summary>Subscribes a consumer in a group.</summary>
    /// <param name="consumer">The consumer.</param>
    /// <param name="listener">Its listener.</param>
    /// <param name="includesLater">Whether topics belong to it that are created later and match a pattern.</param>
    public void Subscribe(Consumer consumer, IRebalanceListener listener, bool includesLater)
    {
        if (includesLater && Array.Exists(given, NamePatterns.IsPattern))
            consumer.SubscribePattern(NamePatterns.ToExpression(given), listener);
        else
            Subscribe(names => consumer.Subscribe(names, listener));
    }

    /// <summary>Passes the names of the topics to a subscription.</summary>
    public void Subscribe(Action<IEnumerable<string>> subscribe) => subscribe(topics.Select(static topic => topic.Name));

    /// <summary>
    /// Rejects an offset beyond the end of all partitions, which is a mistake. Partitions that end before it are read from their next record
    /// on. One without a leader has no known end. Warns if the record at the offset was deleted.
    /// </summary>
    /// <exception cref="UsageException">All partitions end before the offset.</exception>
    public async Task CheckStartAsync(Session session, string option, long offset)
    {
        IReadOnlyList<ListedOffset> ends = await ListAsync(OffsetSpec.Latest);
        if (ends.Any(static end => end.Error != ErrorCode.None))
            return;
        ListedOffset longest = ends.MaxBy(static end => end.Offset)!;
        OffsetArgument.ThrowIfBeyondEnd(option, offset, longest.Partition, longest.Offset);
        if ((await ListAsync(OffsetSpec.Earliest)).Where(start => start.Offset > offset).ToArray() is [var first, .. var others])
            Terminal.Warning(
                $"{option} {offset}: {first.Partition} begins at offset {first.Offset}, because earlier records were deleted"
                    + (others.Length > 0 ? $". Other partitions that begin later: {others.Length}" : "")
            );

        Task<IReadOnlyList<ListedOffset>> ListAsync(OffsetSpec spec) =>
            session.Admin.Partitions.ListOffsetsAsync(Partitions, spec, cancellation: session.Cancellation);
    }
}
