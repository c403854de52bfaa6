using Moldau.Broker.Controllers;
using Moldau.Broker.Tests.Handlers.Admin;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Handlers;

/// <summary>Envelopes of a broker that was cut off from the controller, which is a whole node.</summary>
public sealed class ForwardedBacklogTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_backlog_of_a_Kafka_broker_creates_no_topic_and_a_client_that_repeats_is_served(bool isHeartbeatFirst) =>
        AdminScenario.PlayApart(
            async (controller, admin) =>
            {
                Forwarder kafka = await Forwarder.RegisterAsync(controller, isMoldau: false);
                Assert.Equal(ErrorCode.None, await kafka.CreateAsync("before", 1));
                await admin.World.Scheduler.Delay(TimeSpan.FromSeconds(13));
                if (isHeartbeatFirst)
                {
                    await kafka.HeartbeatAsync();
                    await admin.World.Scheduler.Delay(TimeSpan.FromSeconds(2));
                }

                Assert.Equal(ErrorCode.NotController, await kafka.CreateAsync("deleted", 2));
                Assert.Equal(ErrorCode.NotController, await kafka.CreateAsync("wanted", 3));
                await kafka.HeartbeatAsync();
                await admin.World.Scheduler.Delay(TimeSpan.FromSeconds(1.5));
                Assert.Equal(ErrorCode.None, await kafka.CreateAsync("wanted", 4));
                // Not TOPIC_ALREADY_EXISTS.
                Assert.Equal(ErrorCode.None, await admin.CreateAsync("deleted"));
            }
        );

    [Fact]
    public void The_requests_of_a_Moldau_broker_that_was_cut_off_are_served() =>
        AdminScenario.PlayApart(
            async (controller, admin) =>
            {
                Forwarder moldau = await Forwarder.RegisterAsync(controller, isMoldau: true);
                await admin.World.Scheduler.Delay(TimeSpan.FromSeconds(13));
                Assert.Equal(ErrorCode.None, await moldau.CreateAsync("wanted", 0));
            }
        );

    // Broker 2. It stays fenced, so that it gets no replicas.
    private sealed class Forwarder(RawClient controller, long epoch)
    {
        public static async Task<Forwarder> RegisterAsync(AdminScenario scenario, bool isMoldau)
        {
            BrokerRegistrationRequest request = Registrations.Of(scenario.World.Node.ClusterId, 2);
            if (isMoldau)
                request.Features.Add(new() { Name = FeatureCatalog.MoldauVersion, MaxSupportedVersion = short.MaxValue });
            BrokerRegistrationResponse registered = await scenario.Node.AskAsync(request, 4);
            Assert.Equal(ErrorCode.None, (ErrorCode)registered.ErrorCode);
            var forwarder = new Forwarder(scenario.Node, registered.BrokerEpoch);
            await forwarder.HeartbeatAsync();
            return forwarder;
        }

        public async Task HeartbeatAsync()
        {
            var request = new BrokerHeartbeatRequest
            {
                BrokerId = 2,
                BrokerEpoch = epoch,
                WantFence = true,
            };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await controller.AskAsync(request, 2)).ErrorCode);
        }

        public async Task<ErrorCode> CreateAsync(string topic, int correlationId)
        {
            var request = new CreateTopicsRequest();
            request.Topics.Add(
                new()
                {
                    Name = topic,
                    NumPartitions = 1,
                    ReplicationFactor = 1,
                }
            );
            EnvelopeRequest envelope = EnvelopeCodec.Pack(request, 7, Access.Unrestricted);
            envelope.RequestData = RawClient.Encode(request, 7, correlationId)[MessageFrame.SizeBytes..];
            EnvelopeResponse response = await controller.AskAsync(envelope, 0, clientId: "2");
            // The broker would send the request again at NOT_CONTROLLER.
            Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
            return (ErrorCode)Assert.Single(EnvelopeCodec.Unpack(response, request, 7).Topics).ErrorCode;
        }
    }
}
