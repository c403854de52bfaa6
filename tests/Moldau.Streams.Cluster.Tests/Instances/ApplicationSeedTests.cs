using System.Globalization;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Streams.Cluster.Tests.Disk;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Runs a whole application while instances and nodes crash, pause, come and go. Plain LINQ over its input judges the output.</summary>
public sealed class ApplicationSeedTests
{
    public static TheoryData<int> AllSeeds => Seeds.OfCost(20);

    [Theory, MemberData(nameof(AllSeeds))]
    public Task Results_are_exact_whatever_happens_to_instances_and_nodes(int seed) =>
        SimulatedKafka.RunAsync(
            seed,
            kafka => new Shop(kafka).RunAsync(),
            new SimulatedKafkaOptions
            {
                Configuration = new Dictionary<string, string> { ["default.replication.factor"] = "3", ["min.insync.replicas"] = "2" },
            }
        );

    private sealed record Order(string Customer, string Product, int Amount, long TimeMs)
    {
        public static Order Of(string customer, string text, long timeMs = 0) =>
            new(customer, text.Split(' ')[0], int.Parse(text.Split(' ')[1], CultureInfo.InvariantCulture), timeMs);
    }

    private sealed class Shop(SimulatedKafka kafka)
    {
        private const int Customers = 12,
            WindowMs = 10_000;

        private static readonly string[] Outputs = ["sales", "revenue", "parities", "visits"];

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
                await TrySendAsync($"c{random.Next(Customers)}", $"p{random.Next(40)} {number}");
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

        private static void Build(TopologyBuilder app, Func<TimeProvider> time)
        {
            RecordStream<string, string> orders = app.Stream<string, string>("orders");
            orders
                .SelectAsync(DelayAsync, parallel: 4)
                .Join(
                    app.GlobalTable<string, string>("regions", "regions"),
                    static (customer, _) => customer,
                    static (order, region) => $"{region} {order}"
                )
                .To("sales");
            Table<string, long> revenue = orders
                .GroupBy(static order => Order.Of("", order).Product, "by-product")
                .Aggregate("revenue", 0L, static (sum, order) => sum + Order.Of("", order).Amount);
            revenue.ToStream().Select(static sum => $"{sum}").To("revenue");
            revenue
                .GroupBy(static sum => $"{sum % 2}", "by-parity")
                .Count("parities")
                .ToStream()
                .Select(static count => $"{count}")
                .To("parities");
            orders
                .GroupByKey()
                .Window(Windows.Tumbling(TimeSpan.FromMilliseconds(WindowMs), TimeSpan.Zero))
                .Count("visits")
                .WhenClosed()
                .Select(static (window, count) => $"{window.Start.ToUnixTimeMilliseconds()} {count}")
                .KeyBy(static (window, _) => window.Key)
                .To("visits");

            async Task<string> DelayAsync(string order, CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(Order.Of("", order).Amount % 7 * 20), time(), stop);
                return order;
            }
        }

        private Machine NewMachine(string name)
        {
            var options = new StreamsOptions
            {
                Threads = 1 + random.Next(2),
                Standbys = kafka.Seed % 2,
                CombineUpdates = random.Next(2) == 0,
                CommitInterval = TimeSpan.FromMilliseconds(random.Next(100, 3000)),
                MemoryBytes = 64 * 1024,
                UnusedStateAge = TimeSpan.FromSeconds(30),
            };
            Machine machine = null!;
            return machine = new Machine(kafka, name, app => Build(app, () => machine.Service.Time)) { Options = options };
        }

        private async Task PrepareAsync()
        {
            // Brokers before Kafka 4.0 have the earlier protocol of transactions.
            if (kafka.Seed % 3 == 0)
                await kafka.Client.Admin.Features.UpdateAsync([new("transaction.version", 1, Client.Admin.FeatureMove.SafeDowngrade)]);
            await kafka.CreateTopicAsync("orders", 3);
            await kafka.CreateTopicAsync("regions", 2);
            foreach (string topic in Outputs)
                await kafka.CreateTopicAsync(topic);
            for (int customer = 0; customer < Customers; customer++)
                await kafka.ProduceAsync("regions", $"c{customer}", $"near-c{customer}");
        }

        private async Task TrySendAsync(string customer, string order)
        {
            try
            {
                await kafka.ProduceAsync("orders", customer, order);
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
            await kafka.WaitAsync(WindowMs / 1000.0);
            long closedMs = kafka.Time.GetUtcNow().ToUnixTimeMilliseconds() / WindowMs * WindowMs;
            for (int customer = 0; customer < Customers; customer++)
                await kafka.ProduceAsync("orders", $"c{customer}", "last 1");
            Order[] orders =
            [
                .. (await kafka.ReadAllAsync("orders")).Select(static each =>
                    Order.Of(each.Key!, each.Value!, each.Timestamp.ToUnixTimeMilliseconds())
                ),
            ];
            string[] expected = Model(orders, closedMs),
                actual = [];
            for (int look = 0, same = 0; look < 60 && same < 2; look++)
            {
                await kafka.WaitAsync(5);
                actual = await ReadOutputAsync(closedMs);
                same = actual.SequenceEqual(expected) ? same + 1 : 0;
            }

            Assert.True(
                actual.SequenceEqual(expected),
                $"{actual.Length} results for {expected.Length}; missing: {string.Join(", ", expected.Except(actual).Take(5))}; wrong: {string.Join(", ", actual.Except(expected).Take(5))}\n{string.Join<Machine>('\n', machines)}"
            );
            // Neither a crash nor a power cut may damage a store.
            Assert.All(machines, static machine => Assert.DoesNotContain(machine.Entries, static entry => entry.Id is 608 or 610));
        }

        private static string[] Model(Order[] orders, long closedMs)
        {
            Dictionary<string, long> revenue = orders
                .AggregateBy(static order => order.Product, 0L, static (sum, order) => sum + order.Amount)
                .ToDictionary();
            return Sorted([
                .. orders.Select(static order => $"sales {order.Customer}=near-{order.Customer} {order.Product} {order.Amount}"),
                .. revenue.Select(static each => $"revenue {each.Key}={each.Value}"),
                .. revenue.Values.CountBy(static sum => sum % 2).Select(static each => $"parities {each.Key}={each.Value}"),
                .. orders
                    .Where(order => order.TimeMs < closedMs)
                    .CountBy(static order => $"{order.Customer}={order.TimeMs / WindowMs * WindowMs}")
                    .Select(static each => $"visits {each.Key} {each.Value}"),
            ]);
        }

        // All records of streams, and the last one for each key of tables.
        private async Task<string[]> ReadOutputAsync(long closedMs)
        {
            List<string> results = [];
            foreach (string topic in Outputs)
            {
                IEnumerable<TestRecord> records = await kafka.ReadAllAsync(topic);
                if (topic is "revenue" or "parities")
                    records = records
                        .GroupBy(static record => record.Key, static (_, updates) => updates.Last())
                        .Where(static record => record.Value != "0");
                else if (topic == "visits")
                    records = records.Where(record => long.Parse(record.Value!.Split(' ')[0], CultureInfo.InvariantCulture) < closedMs);
                results.AddRange(records.Select(record => $"{topic} {record.Key}={record.Value}"));
            }

            return Sorted(results);
        }
    }
}
