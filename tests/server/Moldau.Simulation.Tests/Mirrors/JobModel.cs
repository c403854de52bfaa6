using System.Globalization;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>
/// Runs a job between two topics of the source, which commits with or after its output and registers new schemas. At any moment, and so
/// after any failover, the destination has the output of each input below the job's offset, and the schema of each output.
/// </summary>
internal sealed class JobModel(SimulatedProcess process, MirrorModel model, Site source, Site destination, EmulatedSource link)
{
    public const string Group = "enrich";

    private const int SchemasMax = 30;
    private static readonly Partition Input = new("job-in", 0),
        Output = new("job-out", 0),
        Schemas = new(ServiceTopics.Schemas, 0);

    private readonly SiteWriter feeder = new(new SiteClient(process, source), model, "old-feeder", WriterKind.Plain),
        job = new(new SiteClient(process, source), model, "old-job", process.Random.Pick([WriterKind.Plain, WriterKind.Transactional]));
    private int processed,
        schemaId;

    public async Task CreateTopicsAsync(KafkaClient client)
    {
        foreach (Partition each in (Partition[])[Input, Output, Schemas])
        {
            Dictionary<string, string> configs = new() { ["retention.ms"] = "-1", ["unclean.leader.election.enable"] = "false" };
            await TopicKeeper.CreateAsync(
                process,
                client,
                new NewTopic(each.Topic, 1, (short)Math.Min(2, source.Nodes.Count)) { Configs = configs }
            );
        }
    }

    /// <summary>Writes and processes inputs for as long as a condition holds. Now and then the output or the registry cannot be fetched.</summary>
    public async Task RunAsync(Func<bool> goesOn)
    {
        while (goesOn())
        {
            if (
                process.Random.Chance(150)
                && process.Random.Pick([Output.Topic, Output.Topic, Schemas.Topic]) is var topic
                && !link.Failing.Remove(topic)
            )
                link.Failing.Add(topic);
            if (schemaId == 0 || (schemaId < SchemasMax && process.Random.Chance(150)))
                await RegisterAsync();
            if (
                schemaId > 0
                && await feeder.PutAsync(Input, "in", "x")
                && await job.PutAsync(Output, $"{processed}", $"\0\0\0\0{(char)schemaId}", (Group, Input, processed + 1))
            )
                processed++;
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(process.Random.Between(50, 1200)));
        }

        link.Failing.Clear();
    }

    /// <summary>Checks the offset of the job for ever.</summary>
    public async Task WatchAsync()
    {
        var client = new SiteClient(process, destination);
        while (true)
        {
            await process.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await CheckOutputAsync(client);
        }
    }

    /// <summary>Checks that a job which started at the destination now would leave no input without its output.</summary>
    public async Task CheckOutputAsync(SiteClient client)
    {
        long next = (await new SiteMember(client, Group).OffsetsAsync([Input])).GetValueOrDefault(Input);
        if (next == 0 || model.MayHaveLost || Read(Output) is not { } log)
            return;
        // The markers in the log decide, since a new leader does not know the high watermark at once.
        bool?[] outcomes = SourcePartition.Outcomes(log);
        IEnumerable<int> done = log.Where((_, i) => outcomes[i] == true)
            .Select(static each => int.Parse(each.Content.Key!, CultureInfo.InvariantCulture));
        if (Enumerable.Range(0, (int)next).Except(done).ToArray() is [var first, ..])
            throw new BrokenPromiseException($"the job would continue at offset {next}, and input {first} never gets its output");
        model.Seen.Add(model.Seen.Contains(nameof(TopicState.FailedOver)) ? "job checked after a failover" : "job checked");
    }

    /// <summary>Returns the schemas that copied records use, and the destination lacks.</summary>
    public int[] MissingSchemas() =>
        Read(Output) is { } output && (destination.Image?.Topics.Find(Schemas.Topic) is null ? [] : Read(Schemas)) is { } schemas
            ?
            [
                .. output
                    .Where(static each => !each.IsMarker)
                    .Select(static each => (int)each.Content.Value![4])
                    .Distinct()
                    .Where(id => !schemas.Exists(each => each.Content.Key?.Contains($"\"s{id}\"", StringComparison.Ordinal) == true)),
            ]
            : [];

    /// <summary>Checks that a status names the schemas that were missing before it was asked for, and still are.</summary>
    public void CheckSchemas(int[] before, MirrorStatus status)
    {
        if (status.Topics.FirstOrDefault(static each => each.Name == Output.Topic)?.Partitions is not [{ Problem: null } copy])
            return;
        if (copy.MissingSchemaIds.Count > 0)
            model.Seen.Add("missing schema named");
        if (before.Length > 0 && before.Intersect(MissingSchemas()).Except(copy.MissingSchemaIds).ToArray() is [var id, ..])
            throw new BrokenPromiseException($"a record was copied before its schema {id}, which the status does not name");
    }

    private async Task RegisterAsync()
    {
        int id = schemaId + 1;
        string key = $$"""{"keytype":"SCHEMA","subject":"s{{id}}","version":1,"magic":1}""",
            schema = $$"""{\"type\":\"fixed\",\"name\":\"f\",\"size\":{{id}}}""";
        if (
            await feeder.PutAsync(Schemas, key, $$"""{"subject":"s{{id}}","version":1,"id":{{id}},"schema":"{{schema}}","deleted":false}""")
        )
            schemaId = id;
    }

    private List<LoggedRecord>? Read(Partition partition) =>
        destination.LeaderOf(partition) is { IsServing: true, Running: { } node }
        && node.Part<StoragePart>().Partitions.All.FirstOrDefault(each => each.Name.Topic == partition.Topic) is { } log
            ? LoggedRecord.Read(log, log.LogStartOffset, log.LogEndOffset, AbortedLookup.None)
            : null;
}
