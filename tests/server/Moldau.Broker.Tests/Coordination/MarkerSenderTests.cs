using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests how markers reach another broker, which is scripted.</summary>
public sealed class MarkerSenderTests
{
    // KAFKA-20322.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Markers_are_sent_together_in_the_newest_version_that_the_leader_has(short newest)
    {
        using var world = new SimulatedWorld(1);
        var leader = new Leader(world, newest);
        world.Run(async () =>
        {
            leader.Start();
            Task<Outcome<IReadOnlyList<ErrorCode>>>[] asked = [leader.AskAsync(1), leader.AskAsync(2), leader.AskAsync(3)];
            foreach (Task<Outcome<IReadOnlyList<ErrorCode>>> answer in asked)
            {
                Outcome<IReadOnlyList<ErrorCode>> outcome = await answer;
                Assert.Equal(ErrorCode.None, outcome.Error);
                Assert.Equal(ErrorCode.None, Assert.Single(outcome.Value!));
            }

            // The second request takes all that were asked while the first one was on its way.
            Assert.Equal($"v{newest}: 1; v{newest}: 2 3", string.Join("; ", leader.Requests));
            Assert.Equal(1, leader.Connections);
        });
    }

    [Fact]
    public void Markers_that_wait_for_a_silent_leader_fail_when_the_channel_is_closed()
    {
        using var world = new SimulatedWorld(1);
        var leader = new Leader(world, newest: 2) { IsSilent = true };
        world.Run(async () =>
        {
            leader.Start();
            Task<Outcome<IReadOnlyList<ErrorCode>>>[] asked = [leader.AskAsync(1), leader.AskAsync(2)];
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.Single(leader.Requests);
            await leader.Channel.CloseAsync();
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            foreach (Task<Outcome<IReadOnlyList<ErrorCode>>> answer in asked)
            {
                Assert.True(answer.IsCompleted);
                Assert.Equal([ErrorCode.NetworkException], (await answer).Value!);
            }
        });
    }

    /// <summary>Represents broker 2, which accepts all markers, and the sender of broker 1.</summary>
    private sealed class Leader
    {
        private const int Port = 9092;

        private readonly SimulatedProcess process;
        private readonly MarkerSender sender;
        private readonly short newest;

        public Leader(SimulatedWorld world, short newest)
        {
            this.newest = newest;
            process = world.AddHost("leader").Start();
            Channel = new BrokerChannel(
                static _ => new Endpoint("PLAINTEXT", "leader", Port, 0),
                world.Driver.Transport,
                world.Driver.Scheduler,
                static () => new ClientOptions { BootstrapServers = [] }
            );
            var refused = new RefusedRequests(world.Driver.Scheduler.Time, NullLogger.Instance);
            sender = new MarkerSender(new BrokerId(1), local: null!, new MetadataCache(), Channel, refused);
        }

        public BrokerChannel Channel { get; }

        public bool IsSilent { get; init; }

        public int Connections { get; private set; }

        /// <summary>Gets the version and the producer ids of each WriteTxnMarkers request.</summary>
        public List<string> Requests { get; } = [];

        public Task<Outcome<IReadOnlyList<ErrorCode>>> AskAsync(long producer)
        {
            var end = new TransactionEnd(new ProducerId(producer), 1, 1, true, TransactionVersions.WithOwnEpochs);
            return sender.AskAsync(new WriteMarker(new BrokerId(2), end, [new TopicPartition("t", 0)]));
        }

        public void Start()
        {
            IListener listener = process.Transport.Listen("leader", Port);
            _ = process.Scheduler.Start("leader", async () =>
            {
                while (await listener.AcceptAsync(CancellationToken.None) is { } connection)
                    _ = process.Scheduler.Start("answers", () => ServeAsync(new RawClient(connection, process.Scheduler)));
            });
        }

        private async Task ServeAsync(RawClient frames)
        {
            Connections++;
            while (await frames.ReadFrameAsync() is { } frame)
            {
                if (Answer(frame) is { } answer)
                    await frames.SendBytesAsync(answer);
            }
        }

        private byte[]? Answer(byte[] frame)
        {
            MessageFrame.TryPeek(frame, out ApiKey key, out short version, out int correlation);
            if (key != ApiKey.ApiVersions && IsSilent)
            {
                Requests.Add($"v{version}");
                return null;
            }

            IResponse response = key == ApiKey.ApiVersions ? Versions() : Accept(frame, version);
            using var writer = new WireWriter();
            MessageFrame.WriteResponse(writer, response, version, correlation);
            return writer.ToArray();
        }

        private ApiVersionsResponse Versions() =>
            new()
            {
                ApiKeys =
                [
                    new()
                    {
                        ApiKey = (short)ApiKey.WriteTxnMarkers,
                        MinVersion = 1,
                        MaxVersion = newest,
                    },
                ],
            };

        private WriteTxnMarkersResponse Accept(byte[] frame, short version)
        {
            var reader = new WireReader(frame);
            MessageFrame.ReadRequestHeader(ref reader, new RequestHeader());
            var request = new WriteTxnMarkersRequest();
            request.Read(ref reader, version);
            Requests.Add($"v{version}: {string.Join(' ', request.Markers.Select(static marker => marker.ProducerId))}");
            var response = new WriteTxnMarkersResponse();
            foreach (WriteTxnMarkersRequest.WritableTxnMarker marker in request.Markers)
            {
                WriteTxnMarkersResponse.WritableTxnMarkerResult result = response.Markers.Add();
                result.ProducerId = marker.ProducerId;
                result.Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0 }] }];
            }

            return response;
        }
    }
}
