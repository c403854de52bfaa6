using Moldau.Broker.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers.Telemetry;

public sealed class TelemetryTests
{
    private const int IntervalMs = 1000;

    [Theory]
    [InlineData(CompressionType.None)]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public void Pushed_client_metrics_are_exported_with_their_labels(CompressionType codec) =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await SubscribeAsync(client, "all", ("metrics", "*"));
            GetTelemetrySubscriptionsResponse subscription = await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0);
            Assert.Equal(
                (0, IntervalMs, "*"),
                (subscription.ErrorCode, subscription.PushIntervalMs, string.Join(',', subscription.RequestedMetrics))
            );
            Assert.NotEqual(Uuid.Zero, subscription.ClientInstanceId);
            using var compressed = new PooledBuffer();
            RecordCompression.Compress(
                codec,
                CompressionLevels.Default(codec),
                Otlp.Push(("a.rate", -1, 2.5), ("a.total", 2, 7)),
                compressed
            );
            Assert.Equal(ErrorCode.None, await PushAsync(client, subscription, compressed.Span.ToArray(), codec));
            IReadOnlyList<ClientPoint> series = world.Node.Context.ClientTelemetry.Latest();
            Assert.Equal([("a.rate", false, 2.5), ("a.total", true, 7)], series.Select(static one => (one.Name, one.IsCounter, one.Value)));
            Assert.Equal(
                $"client_instance_id={subscription.ClientInstanceId} client_id=test client_software_name=unknown client_software_version=unknown group_id=g topic=t",
                string.Join(' ', series[0].Labels.Select(static label => $"{label.Key}={label.Value}"))
            );
            await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
            Assert.Empty(world.Node.Context.ClientTelemetry.Latest());
        });

    [Fact]
    public void A_client_receives_the_metrics_of_all_matching_subscriptions() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            GetTelemetrySubscriptionsResponse none = await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0);
            Assert.Equal((300_000, 0), (none.PushIntervalMs, none.RequestedMetrics.Count));
            await SubscribeAsync(client, "mine", ("metrics", "b.,a."), ("match", "client_id=te.t"));
            await SubscribeAsync(client, "others", ("metrics", "*"), ("match", "client_id=te"));
            // The subscriptions have changed, so that the client need not wait for its interval.
            GetTelemetrySubscriptionsResponse some = await client.AskAsync(
                new GetTelemetrySubscriptionsRequest { ClientInstanceId = none.ClientInstanceId },
                0
            );
            Assert.Equal(
                (none.ClientInstanceId, IntervalMs, "a.,b."),
                (some.ClientInstanceId, some.PushIntervalMs, string.Join(',', some.RequestedMetrics))
            );
            Assert.NotEqual(none.SubscriptionId, some.SubscriptionId);
            Assert.Equal(
                (short)ErrorCode.ThrottlingQuotaExceeded,
                (await client.AskAsync(new GetTelemetrySubscriptionsRequest { ClientInstanceId = none.ClientInstanceId }, 0)).ErrorCode
            );
        });

    [Fact]
    public void Pushes_are_refused_with_the_error_that_tells_the_client_what_to_do() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await world.ConnectAsync();
                await SubscribeAsync(client, "all", ("metrics", "*"));
                GetTelemetrySubscriptionsResponse subscription = await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0);
                async Task<ErrorCode> NextAsync(byte[] metrics, CompressionType codec = CompressionType.None, bool terminating = false)
                {
                    await world.Scheduler.Delay(TimeSpan.FromMilliseconds(IntervalMs));
                    return await PushAsync(client, subscription, metrics, codec, terminating);
                }

                Assert.Equal(ErrorCode.None, await NextAsync([]));
                Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, await PushAsync(client, subscription, []));
                Assert.Equal(ErrorCode.TelemetryTooLarge, await NextAsync(new byte[1001]));
                Assert.Equal(ErrorCode.UnsupportedCompressionType, await NextAsync([], (CompressionType)9));
                Assert.Equal(ErrorCode.InvalidRecord, await NextAsync([1, 2, 3]));
                Assert.Equal(ErrorCode.InvalidRecord, await NextAsync([1, 2, 3], CompressionType.Zstd));
                subscription.SubscriptionId++;
                Assert.Equal(ErrorCode.UnknownSubscriptionId, await NextAsync([]));
                // It may ask at once.
                subscription = await client.AskAsync(
                    new GetTelemetrySubscriptionsRequest { ClientInstanceId = subscription.ClientInstanceId },
                    0
                );
                Assert.Equal(0, subscription.ErrorCode);
                Assert.Equal(ErrorCode.None, await NextAsync([], terminating: true));
                Assert.Equal(ErrorCode.InvalidRequest, await NextAsync([]));
                subscription.ClientInstanceId = Uuid.Zero;
                Assert.Equal(ErrorCode.InvalidRequest, await NextAsync([]));
            },
            ("telemetry.max.bytes", "1000")
        );

    [Fact]
    public void Long_names_of_clients_are_cut() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            await SubscribeAsync(client, "all", ("metrics", "*"));
            string name = new('x', 30_000);
            await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = name, ClientSoftwareVersion = name }, 3);
            GetTelemetrySubscriptionsResponse subscription = await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0, name);
            Assert.Equal(ErrorCode.None, await PushAsync(client, subscription, Otlp.Push(("a", -1, 1))));
            Assert.Equal(
                3,
                Assert
                    .Single(world.Node.Context.ClientTelemetry.Latest())
                    .Labels.Count(static label => label.Value == new string('x', Limits.ClientNameLength))
            );
        });

    [Fact]
    public void A_client_that_connects_again_may_ask_again() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await world.ConnectAsync();
            Uuid id = (await client.AskAsync(new GetTelemetrySubscriptionsRequest(), 0)).ClientInstanceId;
            await client.CloseAsync();
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
            Assert.Equal(
                0,
                (await (await world.ConnectAsync()).AskAsync(new GetTelemetrySubscriptionsRequest { ClientInstanceId = id }, 0)).ErrorCode
            );
        });

    internal static async Task<ErrorCode> PushAsync(
        RawClient client,
        GetTelemetrySubscriptionsResponse subscription,
        byte[] metrics,
        CompressionType codec = CompressionType.None,
        bool terminating = false
    )
    {
        var request = new PushTelemetryRequest
        {
            ClientInstanceId = subscription.ClientInstanceId,
            SubscriptionId = subscription.SubscriptionId,
            CompressionType = (sbyte)codec,
            Metrics = metrics,
            Terminating = terminating,
        };
        return (ErrorCode)(await client.AskAsync(request, 0)).ErrorCode;
    }

    internal static async Task SubscribeAsync(RawClient client, string name, params (string Key, string Value)[] configs)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 16, ResourceName = name }] };
        foreach ((string key, string value) in configs.Append(("interval.ms", $"{IntervalMs}")))
            request.Resources[0].Configs.Add(new IncrementalAlterConfigsRequest.AlterableConfig { Name = key, Value = value });
        Assert.Equal(
            (0, null),
            (await client.AskAsync(request, 1)).Responses.Select(static one => ((int)one.ErrorCode, one.ErrorMessage)).Single()
        );
    }
}
