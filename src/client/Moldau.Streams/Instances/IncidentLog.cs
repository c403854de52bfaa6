using Moldau.Client.Waiting;
using Moldau.Streams.Contract;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Instances;

/// <summary>Counts records that were dropped or are suspicious, and logs some of each kind and operator. Used by one thread.</summary>
internal sealed class IncidentLog(InstanceContext context)
{
    private static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(5);

    private readonly Dictionary<(IncidentKind Kind, string Operator), Series> known = [];

    /// <summary>Gets the operators whose results have recently missed records, or counted them at another time.</summary>
    public IEnumerable<string> Problems =>
        from each in known
        where
            each.Key.Kind
                is IncidentKind.Late
                    or IncidentKind.LateRow
                    or IncidentKind.InvalidTime
                    or IncidentKind.FutureTime
                    or IncidentKind.ReplacedNewerRow
            && IsShown(each.Value)
        select $"'{each.Key.Operator}', {each.Value.Count} times: {Explain(each.Value.Last)}";

    public void Report(in Incident incident)
    {
        if (!known.TryGetValue((incident.Kind, incident.Operator), out Series? series))
            known[(incident.Kind, incident.Operator)] = series = new(new LogThrottle(context.Time), StreamsTelemetry.NameOf(incident.Kind));
        (series.Count, series.Last, series.LastAt) = (IsShown(series) ? series.Count + 1 : 1, incident, context.Time.GetTimestamp());
        StreamsTelemetry.Incidents.Add(1, context.Tag, new("kind", series.Kind), new("operator", incident.Operator));
        if (series.Log.ShouldLog())
            context.Logger.RecordIncident(
                incident.Exception,
                context.ApplicationId,
                incident.Operator,
                incident.Partition,
                incident.Offset,
                Explain(incident)
            );
    }

    private bool IsShown(Series series) => context.Time.GetElapsedTime(series.LastAt) < ShownFor;

    private string Explain(in Incident incident) =>
        incident.Kind switch
        {
            IncidentKind.Late =>
                "a record is too late for its window. A longer grace would include it, or AllowLag if its whole source is behind",
            IncidentKind.LateRow =>
                "a row is too late for a record that has found none. AllowLag makes the join wait for a table whose topic is behind. No join waits for rows in a repartition topic or a call",
            IncidentKind.NullKeyOrValue => "a record was dropped, because it has no key or no value",
            IncidentKind.InvalidTime =>
                "a record was dropped, because its time is before 1970. A property that its JSON lacks has the year 1",
            IncidentKind.FutureTime =>
                "the time of a record is ahead of its timestamp or the clock, so it has got the time of its partition. AcceptFutureTimes sets the tolerance",
            IncidentKind.WrongPartition =>
                $"the key belongs in partition {incident.ExpectedPartition}, so joins, aggregates and queries may miss it. {InputGaps.MisplacedKeys}",
            IncidentKind.ReplacedNewerRow =>
                "a record has replaced a newer row. If its key has records in two partitions, because the topic has gained some, use an Aggregate that keeps the newer value instead of ToTable",
            IncidentKind.DeadLetter => $"a record has failed, and was sent to {context.Topology.DeadLetterTopic}",
            IncidentKind.CallRetried => "a call has failed, and is repeated",
            IncidentKind.Skipped => "the record was skipped, because StreamsOptions.Skip names it",
            IncidentKind.OlderThanRow =>
                "a record is older than the row of its key in the table, so an inner join has taken that row, or a left join has given it no partner. To always join with the current rows, read the table with time: _ => DateTimeOffset.UnixEpoch",
            IncidentKind.Deleted =>
                "retention or a truncation has removed the records from here on before they were read. The task continues with those that are left",
            IncidentKind.Compacted =>
                "compaction has removed records here before they were read. Results are computed from those that are left",
            _ => $"{incident.Kind}",
        };

    private sealed class Series(LogThrottle log, string kind)
    {
        public LogThrottle Log => log;

        public string Kind => kind;

        /// <summary>Gets or sets the number of incidents since the status has last shown none.</summary>
        public long Count { get; set; }

        public Incident Last { get; set; }

        public long LastAt { get; set; }
    }
}
