using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Records;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Represents the fields that select records, for their list, their download and the live tail.</summary>
internal sealed class RecordSelection(PageRequest page)
{
    private const string Uncommitted = "uncommitted";

    // A broker that waits for the object store answers before the page takes it for silent.
    private const double SearchShare = 0.65;

    private static readonly string[] Fields =
    [
        "topic",
        "q",
        "key",
        "where",
        FieldColumn.Field,
        "partition",
        Uncommitted,
        RecordDeserializer.KeyField,
        RecordDeserializer.ValueField,
    ];

    /// <summary>Gets the filter for the content.</summary>
    public ContentFilter Filter { get; } =
        page.Parse("where", conditions => new ContentFilter(page.Exact("q"), page.Exact("key"), conditions));

    /// <summary>Gets the JSON fields that are shown as columns.</summary>
    public IReadOnlyList<FieldColumn> Columns { get; } = page.Parse(FieldColumn.Field, FieldColumn.Parse);

    /// <summary>
    /// Gets the offset at which each partition continues, which is null if it has not answered yet; null on the first page.
    /// </summary>
    public Dictionary<int, long?>? Positions { get; } = ParsePositions(page["at"]);

    /// <summary>Gets where <see cref="BeginAsync(TopicMetadata, ScanOptions)"/> has begun, as it was understood; null for the default.</summary>
    public OffsetArgument? Start { get; private set; }

    /// <summary>Returns how to read the records of a topic.</summary>
    public async Task<ScanOptions> OptionsAsync(TopicMetadata topic) =>
        new(page.Cluster, await RecordDeserializer.OfAsync(page, topic.Name))
        {
            ShowsUncommitted = page[Uncommitted].Length > 0,
            Columns = Columns,
        };

    /// <summary>Finds the topic of a request. The name of a topic has no blanks, so those around it are dropped.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="name">The name.</param>
    /// <param name="field">The field into which the name was typed; null if it comes from a link.</param>
    public static async Task<TopicMetadata> FindTopicAsync(IClusterAccess cluster, string name, string? field = null)
    {
        name = name.Trim();
        TopicMetadata topic = (await cluster.Admin.Topics.DescribeAsync([name], cluster.Cancellation))[0];
        if (topic.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException)
            throw new PageException(404, $"There is no topic '{name}'.") { Field = field };
        int status = AccessErrors.IsRefusal(topic.Error) ? 403 : 503;
        return topic.Error == ErrorCode.None
            ? topic
            : throw new PageException(status, $"Topic '{name}': {AccessErrors.Explain(topic.Error, ApiKey.Metadata)}.");
    }

    /// <summary>Returns the selected partitions, each with an error if it has no leader.</summary>
    public Dictionary<TopicPartition, ErrorCode> PartitionsOf(TopicMetadata topic, Func<int, bool> isWanted)
    {
        int? number = page.Number("partition");
        Dictionary<TopicPartition, ErrorCode> errors = topic
            .Partitions.Where(each => (number is null || each.Number == number) && isWanted(each.Number))
            .ToDictionary(
                each => new TopicPartition(topic.Name, each.Number),
                static each => each.LeaderId >= 0 ? ErrorCode.None : ErrorCode.LeaderNotAvailable
            );
        return errors.Count > 0
            ? errors
            : throw PageRequest.Mistake(
                "partition",
                number is null ? "The topic has no such partition." : $"The topic has no partition {number}.",
                404
            );
    }

    /// <summary>Begins to read from the start and in the order that the request names.</summary>
    public async Task<RecordScan> BeginAsync(TopicMetadata topic, ScanOptions options)
    {
        // Partitions that the positions do not name were read to their end.
        Dictionary<TopicPartition, ErrorCode> errors = PartitionsOf(topic, number => Positions?.ContainsKey(number) != false);
        bool isBackwards = page["order"] != "oldest";
        if (page["from"].Length > 0)
            Start = await page.Parse("from", text => OffsetArgument.Parse("Start at", text, page.Cluster.Time))
                .OrTimestampAsync(page.Cluster, Answering(errors));
        OffsetArgument? from = isBackwards && Start is { } given ? After(given) : Start;
        Dictionary<TopicPartition, long> found = [];
        TopicPartition[] cold = [];
        if (from?.Spec is { } spec)
        {
            TopicPartition[] asked = [.. Answering(errors).Where(each => Positions?[each.Partition] is null)];
            IReadOnlyList<ListedOffset> all = await page.Cluster.Admin.Partitions.ListOffsetsWithinAsync(
                asked,
                spec,
                page.Cluster.Timeout * SearchShare,
                page.Cluster.Cancellation
            );
            foreach (ListedOffset listed in all)
            {
                errors[listed.Partition] = listed.Error;
                if (listed.Offset >= 0)
                    found[listed.Partition] = listed.Offset;
            }

            cold = await FindColdAsync(all);
        }

        RecordScan scan = await BeginAsync(options with { IsBackwards = isBackwards }, errors, (partition, log) =>
        {
            long start = Positions?[partition.Partition]
                ?? (from is null ? (isBackwards ? log.End : log.First) : from.Value.Offset ?? found.GetValueOrDefault(partition, log.End));
            return isBackwards ? (log.First, start) : (start, log.End);
        });
        Array.ForEach(cold, scan.LeaveOutCold);
        return scan;
    }

    /// <summary>Begins to read the partitions without an error. The others count as unread.</summary>
    public static async Task<RecordScan> BeginAsync(
        ScanOptions options,
        Dictionary<TopicPartition, ErrorCode> errors,
        Func<TopicPartition, (long First, long End), (long From, long To)> select
    )
    {
        RecordScan scan = await RecordScan.BeginAsync(options, Answering(errors), select);
        foreach ((TopicPartition partition, ErrorCode error) in errors.Where(static each => each.Value != ErrorCode.None))
            scan.LeaveOut(partition, error);
        return scan;
    }

    /// <summary>Returns the address of a page with the same selection.</summary>
    /// <param name="path">The page.</param>
    /// <param name="further">Further fields that it keeps.</param>
    public string AddressOf(string path, params string[] further) =>
        path + FormFields.QueryOf(Fields.Concat(further).Select(name => (name, page.Exact(name))));

    /// <summary>Returns the field of an address from which a page continues.</summary>
    public static string FieldOf(IEnumerable<(int Partition, long? Offset)> positions) =>
        $"at={string.Join('.', positions.Select(static each => $"{each.Partition}-{each.Offset}"))}";

    /// <summary>Writes the fields for a form, as they were typed.</summary>
    public static void WriteFields(Html html, PageRequest page)
    {
        WriteField(html, page, "topic", "Topic", "");
        WriteField(html, page, "q", "Contains", "key, value, headers");
        WriteField(html, page, "key", "Key is", "");
        WriteField(html, page, "where", "JSON filter", FieldCondition.Example, "broad");
        WriteField(html, page, FieldColumn.Field, "Columns", FieldColumn.Example, "broad");
        WriteField(html, page, "partition", "Partition", "all");
        RecordDeserializer.WriteFields(html, page);
        html.Write(
            $"""
            <label>Uncommitted <select name="{Uncommitted}"><option value="">hidden</option>
            <option value="1"{new Flag("selected", page[Uncommitted].Length > 0)}>shown</option></select></label>
            """
        );
    }

    /// <summary>Writes a text field with its mistake.</summary>
    public static void WriteField(Html html, PageRequest page, string name, string label, string example, string style = "") =>
        html.Write(
            $"<label class=\"{style}\">{label} <input name=\"{name}\" value=\"{page.Exact(name)}\" placeholder=\"{example}\" "
                + $"spellcheck=\"false\"{html.ValidityOf(name)}>{html.MistakeIn(name)}</label>"
        );

    /// <summary>Writes how the start and the conditions were understood.</summary>
    public void WriteUnderstood(Html html)
    {
        string bound = page["order"] == "oldest" ? "from" : "up to";
        string?[] parts =
        [
            Start?.Time is { } time ? $"{bound} the time {Numbers.Time(time.ToUnixTimeMilliseconds())} UTC" : null,
            Start?.Offset is { } offset ? $"{bound} offset {offset}" : null,
            Filter.Fields.TakesAll ? null : $"where {Filter.Fields.Understood}",
        ];
        if (string.Join(", ", parts.OfType<string>()) is { Length: > 0 } understood)
            html.Write($"<p class=\"hint understood\">Records {understood}.</p>");
    }

    /// <summary>Writes why records may be missed: a text has a character that cannot be seen, or a field is absent or of another type.</summary>
    public void WriteHints(Html html)
    {
        foreach (string text in (string[])[page.Exact("q"), page.Exact("key")])
        {
            if (Names.Shown(text) is var shown && shown != text)
                html.Write(
                    $"<p class=\"warning\">The search is for '{shown}': records must have its blanks and invisible characters too.</p>"
                );
        }

        foreach (string hint in Filter.Fields.Hints())
            html.Write($"<p class=\"warning\">{hint}</p>");
    }

    /// <summary>Writes a link to the same page with the records of open and aborted transactions.</summary>
    public static void WriteLinkToUncommitted(Html html) =>
        html.Write($"<a href=\"{html.Query?.With((Uncommitted, "1"), ("at", ""))}\">Show them</a>");

    // A scan towards older records begins before its position, and "Start at" includes it.
    private static OffsetArgument After(OffsetArgument position) =>
        position switch
        {
            { Offset: { } offset and < long.MaxValue } => new OffsetArgument(offset + 1, null),
            { Time: { Year: < 9999 } time } => new OffsetArgument(null, OffsetSpec.At(time.AddMilliseconds(1))),
            _ => position,
        };

    // A leader that fails a search, and still tells its offsets, has failed because of the store.
    private async Task<TopicPartition[]> FindColdAsync(IReadOnlyList<ListedOffset> searches)
    {
        TopicPartition[] failed =
        [
            .. searches
                .Where(static each =>
                    each.Error is ErrorCode.KafkaStorageError or ErrorCode.RequestTimedOut or ErrorCode.ReplicaNotAvailable
                )
                .Select(static each => each.Partition),
        ];
        return [.. (await TierOffsets.FindColdAsync(page.Cluster, failed, ShownSizes.LongestWait)).Keys];
    }

    private static TopicPartition[] Answering(Dictionary<TopicPartition, ErrorCode> errors) =>
        [.. errors.Where(static each => each.Value == ErrorCode.None).Select(static each => each.Key)];

    private static Dictionary<int, long?>? ParsePositions(string text)
    {
        if (text.Length == 0)
            return null;
        Dictionary<int, long?> positions = [];
        foreach (string each in text.Split('.'))
        {
            long offset = 0;
            if (
                each.Split('-') is not [string number, string position]
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || (position.Length > 0 && !long.TryParse(position, NumberStyles.None, CultureInfo.InvariantCulture, out offset))
            )
                throw new PageException(400, "The address of this page is damaged. Begin again with the form.");
            positions[partition] = position.Length > 0 ? offset : null;
        }

        return positions;
    }
}
