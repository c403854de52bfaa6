using Moldau.Client.Waiting;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>Counts records that were dropped or are suspicious, and logs some of each kind and operator. Used by one thread.</summary>
internal sealed class IncidentLog(InstanceContext context)
{
    private readonly Dictionary<(IncidentKind, string), (LogThrottle Log, string Kind)> known = [];

    public void Report(in Incident incident)
    {
        if (!known.TryGetValue((incident.Kind, incident.Operator), out (LogThrottle Log, string Kind) entry))
            known[(incident.Kind, incident.Operator)] = entry = (new LogThrottle(context.Time), StreamsTelemetry.NameOf(incident.Kind));
        StreamsTelemetry.Incidents.Add(1, context.Tag, new("kind", entry.Kind), new("operator", incident.Operator));
        if (entry.Log.ShouldLog())
            context.Logger.RecordIncident(
                incident.Exception,
                context.ApplicationId,
                incident.Operator,
                incident.Partition,
                incident.Offset,
                Explain(incident)
            );
    }

    private string Explain(in Incident incident) =>
        incident.Kind switch
        {
            IncidentKind.Late => "a record is too late for its window. A longer grace would include it",
            IncidentKind.NullKeyOrValue => "a record was dropped, because it has no key or no value",
            IncidentKind.InvalidTime =>
                "a record was dropped, because its time is before 1970. A property that its JSON lacks, or spells in another case, has the year 1",
            IncidentKind.FutureTime => "the time of a record is far in the future, and closes no windows",
            IncidentKind.WrongPartition =>
                $"the key belongs in partition {incident.ExpectedPartition}, so joins, and queries of other instances, may miss it. Its producer needs Java's partitioner (in Confluent.Kafka: partitioner=murmur2_random), or the stream needs Repartition",
            IncidentKind.DeadLetter => $"a record has failed, and was sent to {context.Topology.DeadLetterTopic}",
            IncidentKind.CallRetried => "a call has failed, and is repeated",
            IncidentKind.Skipped => "the record was skipped, because StreamsOptions.Skip names it",
            IncidentKind.OlderThanRow =>
                "a record is older than the row of its key in the table, so an inner join has taken that row, or a left join has given it no partner. To always join with the current rows, read the table with time: _ => DateTimeOffset.UnixEpoch",
            _ => $"{incident.Kind}",
        };
}
