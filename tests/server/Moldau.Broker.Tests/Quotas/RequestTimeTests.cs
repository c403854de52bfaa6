using Moldau.Broker.Quotas;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Requests.Pipeline;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Quotas;

public sealed class RequestTimeTests
{
    [Theory]
    [InlineData("slow", 1000)]
    [InlineData("other", 0)]
    public void A_client_that_uses_too_much_of_the_threads_pauses_for_a_window_at_most(string clientId, int throttleMs)
    {
        QuotaEnforcer? quotas = null;
        ServerWorld.Run(
            async world =>
            {
                var delta = new MetadataDelta(MetadataImage.Empty);
                delta.Replay(
                    new ClientQuotaRecord
                    {
                        Entity = [new() { EntityType = "client-id", EntityName = "slow" }],
                        Key = "request_percentage",
                        Value = 1,
                    }
                );
                quotas!.MetadataChanged(delta, delta.Apply(MetadataProvenance.Empty));
                RawClient client = await world.ConnectAsync();
                Assert.Equal(throttleMs, (await client.AskAsync(new HeartbeatRequest(), 4, clientId)).ThrottleTimeMs);
            },
            [new ScriptedHandler<HeartbeatRequest, HeartbeatResponse>(ApiKey.Heartbeat, _ => ValueTask.CompletedTask)],
            parts =>
            {
                quotas = new QuotaEnforcer(ConfigValues.Parse(ConfigCatalog.Broker, []), parts.Scheduler.Time);
                return parts with { Quota = new RequestQuota(quotas, new BusyTime(parts.Scheduler.Time)) };
            }
        );
    }

    /// <summary>Every look at the clock takes 10 seconds.</summary>
    private sealed class BusyTime(TimeProvider time) : TimeProvider
    {
        private long passed;

        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp() + (passed += 10 * time.TimestampFrequency);
    }
}
