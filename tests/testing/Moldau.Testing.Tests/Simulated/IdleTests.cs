using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;

#pragma warning disable CA5394 // The values have to repeat with the seed.

namespace Moldau.Testing.Tests.Simulated;

/// <summary>Tests that a group which is ready misses no record, and that one which is idle has handled all. <c>MOLDAU_SEEDS</c> runs more seeds.</summary>
[Collection(nameof(Simulations))]
public sealed class IdleTests
{
    private static readonly SimulatedKafkaOptions OneNode = new() { Nodes = 1, Timeout = TimeSpan.FromMinutes(1) };

    [Theory, InlineData("classic"), InlineData("consumer"), InlineData("share")]
    public Task An_idle_group_has_handled_every_committed_record(string kind) =>
        SimulatedKafka.RunAsync(
            seeds: ..int.Parse(Environment.GetEnvironmentVariable("MOLDAU_SEEDS") ?? "4", CultureInfo.InvariantCulture),
            kafka => new Play(kafka, kind).RunAsync()
        );

    [Fact]
    public Task An_open_transaction_matters_only_if_it_hides_committed_records() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                var play = new Play(kafka, "classic");
                await play.StartAsync("orders");
                await using var producer = new Producer(
                    kafka.Client,
                    new ProducerOptions { TransactionalId = "a", TransactionTimeout = TimeSpan.FromMinutes(10) }
                );
                await using Transaction open = await producer.BeginTransactionAsync();
                await open.ProduceAsync(new ProducerRecord("orders", "open"u8.ToArray()) { Partition = 0 });
                await kafka.WaitUntilIdleAsync("billing");
                await kafka.ProduceAsync(new ProducerRecord("orders", "hidden"u8.ToArray()) { Partition = 0 });
                TimeoutException late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.WaitUntilIdleAsync("billing"));
                Assert.Contains("behind an open transaction", late.Message, StringComparison.Ordinal);
            },
            OneNode
        );

    [Fact]
    public Task A_wait_that_fails_says_what_is_missing() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await new Play(kafka, "consumer").StartAsync("orders");
                TimeoutException late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.WaitUntilReadyAsync("billing", members: 2));
                Assert.StartsWith("group 'billing' has 1 of 2 members", late.Message, StringComparison.Ordinal);
            },
            OneNode
        );

    /// <summary>Members that begin at the end of their topics, and commit only what they have handled, as those of other clients do.</summary>
    private sealed class Play(SimulatedKafka kafka, string kind)
    {
        private readonly Random random = kafka.Random;
        private readonly HashSet<string> written = [];
        private readonly HashSet<string> handled = [];
        private int members;

        public async Task StartAsync(params string[] topics)
        {
            await kafka.CreateTopicAsync("orders", partitions: 3);
            await kafka.ProduceAsync("orders", "a", "from before the start");
            Join("billing", topics, handled);
            // Its fetches have the same client id.
            if (kind != "share" && random.Next(2) == 0)
                Join("audit", topics, []);
            await (random.Next(2) == 0 ? kafka.WaitUntilReadyAsync("billing") : kafka.WaitUntilIdleAsync("billing"));
        }

        public async Task RunAsync()
        {
            await StartAsync("orders", "refunds");
            await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "shop" });
            List<string> topics = ["orders"];
            for (int round = 0; round < 4; round++)
            {
                await WriteAsync(producer, topics);
                await kafka.WaitUntilIdleAsync("billing");
                Assert.Empty(written.Except(handled));
                if (random.Next(2) == 0)
                    await AddMemberAsync();
                else if (topics.Count == 1)
                {
                    topics.Add("refunds");
                    await kafka.CreateTopicAsync("refunds", partitions: 2);
                    await kafka.WaitUntilIdleAsync("billing");
                }
            }
        }

        // The wait begins during the rebalance.
        private async Task AddMemberAsync()
        {
            int before = (await kafka.Client.Admin.Groups.DescribeAsync("billing")).Members.Count;
            Join("billing", ["orders", "refunds"], handled);
            while ((await kafka.Client.Admin.Groups.DescribeAsync("billing")).Members.Count <= before) { }
            await kafka.WaitUntilIdleAsync("billing");
        }

        private async Task WriteAsync(Producer producer, List<string> topics)
        {
            await using Transaction? transaction = random.Next(2) == 0 ? await producer.BeginTransactionAsync() : null;
            for (int count = random.Next(1, 6); count > 0; count--)
            {
                string value = $"#{written.Count}";
                written.Add(value);
                var record = new ProducerRecord(
                    topics[random.Next(topics.Count)],
                    Encoding.UTF8.GetBytes(value),
                    Encoding.UTF8.GetBytes(value)
                );
                await (transaction?.ProduceAsync(record) ?? kafka.ProduceAsync(record));
            }

            await (transaction?.CommitAsync() ?? Task.CompletedTask);
        }

        private void Join(string group, string[] topics, HashSet<string> seen) => kafka.StartService($"member-{members++}", service =>
            {
                KafkaClient client = service.CreateClient(ClientOptions.For(kafka.BootstrapServers));
                return kind == "share" ? ShareAsync(service, client, topics) : ConsumeAsync(service, client, group, topics, seen);
            });

        private async Task ConsumeAsync(SimulatedService service, KafkaClient client, string group, string[] topics, HashSet<string> seen)
        {
            var options = new ConsumerOptions
            {
                GroupId = group,
                GroupProtocol = kind == "classic" ? GroupProtocol.Classic : GroupProtocol.Consumer,
                IsolationLevel = IsolationLevel.ReadCommitted,
                AllowTopicCreation = false,
                AutoCommit = false,
                CommitStart = false,
            };
            await using var consumer = new Consumer<string, string>(client, options);
            consumer.Subscribe(topics);
            while (true)
            {
                foreach (
                    ConsumedRecord<string, string> record in await consumer.PollAsync(
                        TimeSpan.FromMilliseconds(service.Random.Next(1, 300))
                    )
                )
                {
                    await PauseAsync(service);
                    seen.Add(record.Value);
                    await consumer.CommitAsync(record);
                }

                await PauseAsync(service);
            }
        }

        private async Task ShareAsync(SimulatedService service, KafkaClient client, string[] topics)
        {
            await using var consumer = new ShareConsumer<string, string>(
                client,
                new ShareConsumerOptions { GroupId = "billing", AllowTopicCreation = false }
            );
            consumer.Untyped.Subscribe(topics);
            while (true)
            {
                foreach (SharedRecord<string, string> record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                {
                    await PauseAsync(service);
                    handled.Add(record.Value);
                }
            }
        }

        private static Task PauseAsync(SimulatedService service) =>
            Task.Delay(TimeSpan.FromMilliseconds(service.Random.Next(500)), service.Time);
    }
}
