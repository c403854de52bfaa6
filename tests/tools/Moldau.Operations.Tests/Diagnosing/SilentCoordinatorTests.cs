using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Runs the doctor in simulated time, in which its timeouts cost nothing.</summary>
public sealed class SilentCoordinatorTests
{
    [Fact]
    public Task A_coordinator_that_stops_answering_costs_one_timeout_and_not_one_for_each_group() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            static async kafka =>
            {
                await kafka.CreateTopicAsync("payments");
                await kafka.ProduceAsync("payments", null, "unread");
                CommittedOffset[] start = [new CommittedOffset(new TopicPartition("payments", 0), 0)];
                await Task.WhenAll(Enumerable.Range(0, 200).Select(i => kafka.Client.Admin.Groups.AlterOffsetsAsync($"g{i}", start)));
                kafka.FailNext(ApiKey.DescribeGroups, ErrorCode.CoordinatorLoadInProgress, int.MaxValue);
                await using var access = new SimulatedAccess(kafka);
                Diagnosis diagnosis = await Doctor.ExamineAsync(access, Visit.Quick);
                // Three timeouts would also exceed the time for all groups, which is another gap.
                Assert.Equal(
                    new Gap("some groups, the settings of broker 1", "broker 1 has not answered in time"),
                    Assert.Single(diagnosis.Gaps)
                );
            },
            new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
        );

    private sealed class SimulatedAccess : IClusterAccess, IAsyncDisposable
    {
        private readonly SimulatedKafka kafka;

        public SimulatedAccess(SimulatedKafka kafka)
        {
            this.kafka = kafka;
            Client = CreateClient();
        }

        public KafkaClient Client { get; }

        public AdminClient Admin => Client.Admin;

        public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(5);

        public CancellationToken Cancellation => CancellationToken.None;

        public TimeProvider Time => kafka.Time;

        public KafkaClient CreateClient() =>
            kafka.CreateClient(
                ClientOptions.For(kafka.BootstrapServers) with
                {
                    ClientId = Evidence.OwnClientId,
                    OperationTimeout = Timeout,
                    ConnectTimeout = Timeout,
                }
            );

        public ValueTask DisposeAsync() => Client.DisposeAsync();
    }
}
