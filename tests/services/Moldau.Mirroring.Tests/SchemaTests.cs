using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Registry;
using Moldau.Simulation.Tests.Mirrors;

namespace Moldau.Mirroring.Tests;

public sealed class SchemaTests
{
    [Fact]
    public void Schemas_follow_from_the_topic_through_a_restart_of_the_source_and_a_promotion_waits_for_them() =>
        TwoSites.Run(static async sites =>
        {
            var source = new MemoryRegistry();
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync(sites.Definition with { Schemas = new SchemaSource(null) { Subjects = ["*", "t-*", "T-*"] } });
            await sites.CopiedAsync("t");
            Assert.Contains("the source has no topic _schemas", Assert.Single(await WaitsAsync(sites)));
            source.Register("t-value", "t");
            await WriteAsync(sites.Source, source);
            await sites.UntilAsync(static status => status.Followers.Any(static each => each is { Kind: CopiedKind.Schema, Count: 1 }));
            await sites.UntilAsync(static status => status.NotCopied is [{ Kind: CopiedKind.Schema, Name: "T-*", IsProblem: false }]);
            sites.Source.Hosts[0].Kill();
            await sites.UntilAsync(static status => status.Problem is not null);
            await sites.Source.StartAsync();

            source.Register("t-value", "t", 1);
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(new ProducerRecord(ServiceTopics.Schemas, source.Records[^1].Key, source.Records[^1].Value));
            Assert.Contains(await WaitsAsync(sites), static each => each.Contains("has an open transaction in it"));
            await open.CommitAsync();

            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Equal(source.Dump(), (await ReadAsync(sites.Here)).Dump());
        });

    [Fact]
    public void A_promotion_waits_while_an_id_means_another_schema_here() =>
        TwoSites.Run(static async sites =>
        {
            MemoryRegistry source = new(),
                here = new();
            source.Register("t-value", "t");
            here.Register("local", "local");
            await WriteAsync(sites.Source, source);
            await WriteAsync(sites.Here, here);
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync(sites.Definition with { Schemas = new SchemaSource(null) });
            await sites.CopiedAsync("t");

            Assert.Contains("'t-value' is not copied: the id 1 of version 1 belongs to another", Assert.Single(await WaitsAsync(sites)));
            await sites.UntilAsync(static status => status.NotCopied.Any(static each => each is { Name: "t-value", IsProblem: true }));
            Assert.Equal(here.Dump(), (await ReadAsync(sites.Here)).Dump());
        });

    [Fact]
    public void Schemas_that_were_registered_during_a_drill_follow_when_the_topic_is_copied_again() =>
        TwoSites.Run(static async sites =>
        {
            var source = new MemoryRegistry();
            source.Register("t-value", "t");
            await WriteAsync(sites.Source, source);
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync(sites.Definition with { Schemas = new SchemaSource(null) });
            await sites.UntilAsync(static status => status.Followers.Any(static each => each is { Kind: CopiedKind.Schema, Count: 1 }));
            await sites.CopiedAsync("t");
            await sites.OrderAsync(MirrorAction.FailOver, "t");
            source.Register("t-value", "t", 1);
            await using var producer = new Producer(sites.Source.Client);
            await producer.ProduceAsync(new ProducerRecord(ServiceTopics.Schemas, source.Records[^1].Key, source.Records[^1].Value));
            await sites.WaitAsync(10);

            await sites.Here.Admin.Topics.DeleteAsync(["t"]);
            await sites.OrderAsync(MirrorAction.Continue, "t");
            await sites.CopiedAsync("t");

            Assert.True((await sites.OrderAsync(MirrorAction.Promote)).IsComplete);
            Assert.Equal(source.Dump(), (await ReadAsync(sites.Here)).Dump());
        });

    [Fact]
    public void Records_wait_for_their_schema_for_a_bounded_time_after_which_it_is_named() =>
        TwoSites.Run(
            static async sites =>
            {
                var source = new MemoryRegistry();
                source.Register("t-value", "t");
                await WriteAsync(sites.Source, source);
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "\0\0\0\0\u0001");
                await sites.CreateAsync(sites.Definition with { Schemas = new SchemaSource(null) });
                await sites.CopiedAsync("t");
                sites.Here.Link!.Failing.Add(ServiceTopics.Schemas);
                source.Register("t-value", "t", 1);
                await WriteAsync(sites.Source, source);
                await sites.Source.WriteAsync("t", 0, "\0\0\0\0\u0002", "\0\0\0\0\u0001");
                await sites.WaitAsync(20);
                Assert.Single(await sites.Here.ReadAsync("t"));

                await sites.CopiedAsync("t");
                Assert.Equal(
                    [2],
                    (await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []))).Topics[0].Status.Partitions[0].MissingSchemaIds
                );
                sites.Here.Link.Failing.Clear();
                await sites.UntilAsync("t", 0, static each => each.MissingSchemaIds is []);
                Assert.Equal(source.Dump(), (await ReadAsync(sites.Here)).Dump());
            },
            emulated: Lacks.Nothing
        );

    private static async Task<IReadOnlyList<string>> WaitsAsync(TwoSites sites) =>
        (await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 6)).Waits;

    private static async Task WriteAsync(Site site, MemoryRegistry registry)
    {
        await ServiceTopics.CreateAsync(site.Admin, [ServiceTopics.Schemas]);
        await using var producer = new Producer(site.Client);
        foreach (RegistryRecord record in registry.Records)
            await producer.ProduceAsync(new ProducerRecord(ServiceTopics.Schemas, record.Key, record.Value));
    }

    private static async Task<MemoryRegistry> ReadAsync(Site site)
    {
        var name = new TopicPartition(ServiceTopics.Schemas, 0);
        long end = await site.OffsetAsync(name.Topic, 0, OffsetSpec.Latest);
        await using var consumer = new Consumer(
            site.Client,
            new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
        );
        consumer.Assign([name]);
        var registry = new MemoryRegistry();
        while (!(consumer.Position(name) >= end))
        {
            IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromMilliseconds(100));
            registry.Replay(records.Select(static each => new RegistryRecord(each.Key.ToArray()!, each.Value.ToArray())));
        }

        return registry;
    }
}
