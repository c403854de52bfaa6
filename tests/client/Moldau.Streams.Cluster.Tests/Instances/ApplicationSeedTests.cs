using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Cluster.Tests.Disk;
using Moldau.Streams.Tests;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Runs a whole application while instances and nodes crash, pause, come and go. Plain LINQ over its input judges the output.</summary>
public sealed class ApplicationSeedTests
{
    private static readonly SimulatedKafkaOptions Replicated = new()
    {
        Configuration = new Dictionary<string, string> { ["default.replication.factor"] = "3", ["min.insync.replicas"] = "2" },
    };

    public static TheoryData<int> AllSeeds => Seeds.OfCost(20);

    [Theory, MemberData(nameof(AllSeeds))]
    public Task Results_are_exact_whatever_happens_to_instances_and_nodes(int seed) => PlayShopAsync(seed, Flaw.None);

    [Theory, MemberData(nameof(AllSeeds))]
    public Task All_threads_go_on_after_all_nodes_were_killed_at_any_moment_of_a_transaction(int seed) =>
        SimulatedKafka.RunAsync(
            seed,
            async kafka =>
            {
                const int Outages = 4;
                await kafka.CreateTopicAsync("in", 3);
                await kafka.CreateTopicAsync("out", 3);
                Machine one = await kafka.Counter("one", EachUpdate with { Threads = 2, Standbys = 1 }).RunAsync();
                await kafka.Counter("two", EachUpdate with { Standbys = 1 }).RunAsync();
                int[] nodes = [1, 2, 3];
                for (int outage = 1; outage <= Outages; outage++)
                {
                    await kafka.SendAsync(Keys(16));
                    await kafka.WaitAsync(kafka.Random.NextDouble() * 0.15);
                    Array.ForEach(nodes, kafka.Kill);
                    await kafka.WaitAsync(kafka.Random.NextDouble() * 25);
                    await Task.WhenAll(nodes.Select(kafka.StartNodeAsync));
                    Assert.Equal(CountsOf(Keys(16), outage), Sorted(await one.OutputAsync("out", 16 * outage)));
                }
            },
            Replicated
        );

    [Fact]
    public Task A_restarted_instance_survives_a_coordinator_that_fails_before_it_has_stored_its_member_id() =>
        PlayShopAsync(200349, Flaw.None);

    [Fact, Trait("category", "long")]
    public Task A_series_of_seeds_gives_exact_results() =>
        SeedSeries.RunAsync(SeedSeries.Setting("MOLDAU_FIRST_SEED", 1000), count: 3, static seed => PlayShopAsync(seed, Flaw.None));

    [Theory, Trait("category", "long")]
    [InlineData(Flaw.NoTransactions, "results for")]
    [InlineData(Flaw.StateInMemory, "results for")]
    [InlineData(Flaw.ForeignChangelogRecord, "has state in 'revenue' but no committed offsets")]
    public async Task A_planted_flaw_is_found(Flaw flaw, string finding)
    {
        var failure = await Assert.ThrowsAsync<SeedFailedException>(async () =>
        {
            for (int seed = 1; seed <= 10; seed++)
                await PlayShopAsync(seed, flaw);
        });
        Mentions(failure.Message, finding);
    }

    private static Task PlayShopAsync(int seed, Flaw flaw) =>
        SimulatedKafka.RunAsync(seed, kafka => new Shop(kafka, flaw).RunAsync(), Replicated);

    private sealed class Shop(SimulatedKafka kafka, Flaw flaw)
    {
        private const int Customers = 12;

        private readonly Random random = kafka.Random;
        private Machine[] machines = [];

        public async Task RunAsync()
        {
            await PrepareAsync();
            machines = [.. "abc".Select(name => NewMachine($"{name}").Start())];
            Task faults = kafka.CauseFaultsAsync(random.Next(3)),
                troubles = TroubleInstancesAsync(count: 6);
            for (int number = 1; !faults.IsCompleted || !troubles.IsCompleted; number++)
            {
                await TrySendAsync("orders", $"c{random.Next(Customers)}", $"p{random.Next(20)} {number}");
                await SendOtherInputAsync(number);
                if (random.Next(40) == 0)
                    FailNextCommit();
                await kafka.WaitAsync(random.NextDouble() * (number % 10 == 0 ? 5 : 0.1));
            }

            await faults;
            await troubles;
            foreach (Machine machine in machines.Where(static machine => !machine.IsUp))
                machine.Start();
            await JudgeAsync();
        }

        private Task SendOtherInputAsync(int number) =>
            random.Next(12) switch
            {
                0 => TrySendAsync("payments", $"c{random.Next(Customers)}", $"{number}"),
                1 or 2 => TrySendAsync("prices", $"p{random.Next(2)}", random.Next(5) == 0 ? null : $"{number}"),
                < 9 => TrySendAsync("shelves", $"s{random.Next(40)}", random.Next(8) == 0 ? null : $"p{random.Next(3)}"),
                _ => Task.CompletedTask,
            };

        private Machine NewMachine(string name)
        {
            var options = new StreamsOptions
            {
                Guarantee = flaw == Flaw.NoTransactions ? ProcessingGuarantee.AtLeastOnce : ProcessingGuarantee.ExactlyOnce,
                Threads = 1 + random.Next(2),
                Standbys = kafka.Seed % 2,
                CombineUpdates = random.Next(2) == 0,
                CommitInterval = TimeSpan.FromMilliseconds(random.Next(100, 3000)),
                // So little that stores write files, and a few timers or partners are a burst.
                MemoryBytes = 64 * 1024,
                UnusedStateAge = TimeSpan.FromSeconds(30),
            };
            Machine machine = null!;
            return machine = new Machine(kafka, name, app => ShopApplication.Build(app, () => machine.Service.Time, flaw))
            {
                Options = options,
            };
        }

        private async Task PrepareAsync()
        {
            // Brokers before Kafka 4.0 have the earlier protocol of transactions.
            if (kafka.Seed % 3 == 0)
                await kafka.Client.Admin.Features.UpdateAsync([new("transaction.version", 1, Client.Admin.FeatureMove.SafeDowngrade)]);
            foreach (string topic in ShopModel.Topics.Append("names").Append("regions"))
                await kafka.CreateTopicAsync(topic, topic is "late" or "events" or "rows" or "shelves" ? 1 : 2);
            for (int customer = 0; customer < Customers; customer++)
            {
                await kafka.ProduceAsync("regions", $"c{customer}", $"near-c{customer}");
                await kafka.ProduceAsync("names", $"c{customer}", $"dear-c{customer}");
            }

            if (flaw != Flaw.ForeignChangelogRecord)
                return;
            await kafka.CreateTopicAsync("app-revenue-changelog", 2, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            await kafka.ProduceAsync(
                new ProducerRecord("app-revenue-changelog", "last"u8.ToArray(), new byte[] { 0, 0, 0, 0, 0, 0, 0, 1 })
            );
        }

        private async Task TrySendAsync(string topic, string key, string? value)
        {
            try
            {
                await kafka.ProduceAsync(topic, key, value);
            }
            catch (Exception e) when (e is KafkaException or TimeoutException)
            {
                // The model takes what is in the topic.
            }
        }

        // Crashes seldom hit the milliseconds of a commit.
        private void FailNextCommit()
        {
            if (random.Next(2) == 0)
                kafka.FailNext(ApiKey.EndTxn, random.Next(2) == 0 ? ErrorCode.ProducerFenced : ErrorCode.InvalidTxnState);
            else
                kafka.FailNext(ApiKey.TxnOffsetCommit, random.Next(2) == 0 ? ErrorCode.IllegalGeneration : ErrorCode.InvalidProducerEpoch);
        }

        private async Task TroubleInstancesAsync(int count)
        {
            for (int i = 0; i < count; i++)
            {
                await kafka.WaitAsync(random.NextDouble() * 15);
                Machine machine = machines[random.Next(machines.Length)];
                int trouble = random.Next(6);
                if (!machine.IsUp)
                {
                    machine.Start();
                }
                else if (trouble < 2)
                {
                    machine.Service.Pause();
                    await kafka.WaitAsync(random.NextDouble() * 40);
                    machine.Service.Resume();
                }
                else
                {
                    await (trouble == 2 ? machine.StopAsync() : machine.KillAsync(losesPower: trouble == 3));
                    if (trouble == 4)
                        machine.Storage = new SimulatedStorage(random.Next());
                    if (random.Next(2) == 0)
                        machine.Start();
                }
            }
        }

        private async Task JudgeAsync()
        {
            // Later orders of all customers close the windows before them.
            await kafka.WaitAsync(ShopApplication.WindowMs / 1000.0);
            for (int customer = 0; customer < Customers; customer++)
                await kafka.ProduceAsync("orders", $"c{customer}", $"{ShopApplication.Last} 0");
            string[] expected = [],
                actual = [];
            for (int look = 0, same = 0; look < 20 && same < 2; look++)
            {
                await kafka.WaitAsync(10);
                Dictionary<string, IReadOnlyList<TestRecord>> topics = [];
                foreach (string topic in ShopModel.Topics)
                    topics[topic] = await kafka.ReadAllAsync(topic);
                var model = new ShopModel(topics);
                (expected, actual) = (model.Expected(), model.Actual());
                same = actual.SequenceEqual(expected) ? same + 1 : 0;
            }

            Assert.True(
                actual.SequenceEqual(expected),
                $"{actual.Length} results for {expected.Length}, lag {await kafka.LagAsync("app")}; missing: {Some(expected.Except(actual))}; wrong: {Some(actual.Except(expected))}\n{string.Join<Machine>('\n', machines)}"
            );
            // Neither a crash nor a power cut may damage a store.
            Assert.All(machines, static machine => Assert.DoesNotContain(machine.Entries, static entry => entry.Id is 608 or 610));
        }

        private static string Some(IEnumerable<string> results) =>
            string.Join(
                ", ",
                results.GroupBy(static result => result.Split(' ')[0], static (_, same) => $"{same.Count()} like '{same.First()}'")
            );
    }
}
