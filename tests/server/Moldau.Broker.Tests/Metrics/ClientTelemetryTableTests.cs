using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Metrics;
using Moldau.Broker.Tests.Handlers.Telemetry;
using Moldau.Protocol;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Tests.Metrics;

public sealed class ClientTelemetryTableTests
{
    private readonly FakeTimeProvider time = new();

    [Fact]
    public void Differences_add_up_while_totals_replace_each_other()
    {
        var table = new ClientTelemetryTable(time);
        for (int i = 1; i <= 3; i++)
            table.TryStore(new Uuid(1, 1), [], [Point("total", false, i), Point("difference", true, i)], 1000);
        Assert.Equal([3, 6], table.Latest().Select(static one => one.Value));
    }

    [Fact]
    public void A_full_table_drops_the_values_of_further_clients_until_others_have_expired()
    {
        var table = new ClientTelemetryTable(time);
        KeyValuePair<string, string> label = new("a", new string('x', Limits.TelemetryBytes / 100));
        ClientPoint large = Point("a", false, 1) with { Labels = [.. Enumerable.Repeat(label, 99)] },
            small = Point("b", false, 1) with { Labels = [label] };
        Assert.True(table.TryStore(new Uuid(1, 1), [], [large], 1000));
        Assert.False(table.TryStore(new Uuid(1, 2), [], [small], 1000));
        Assert.True(table.TryStore(new Uuid(1, 1), [], [large], 1000));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(table.TryStore(new Uuid(1, 2), [], [small], 1000));
        Assert.Equal("b", Assert.Single(table.Latest()).Name);
    }

    [Fact]
    public void The_labels_of_a_client_count_for_each_of_its_values()
    {
        var table = new ClientTelemetryTable(time);
        const int Values = 500;
        ClientPoint[] values = [.. Enumerable.Repeat(Point("a", false, 1), Values)];
        int stored = 0;
        while (stored < 100 && table.TryStore(new Uuid(1, stored), [new("client_id", new string('x', 10_000))], values, 1000))
            stored++;
        Assert.Equal(Limits.TelemetryBytes / 10_000 / Values, stored);
    }

    [Fact]
    public void A_push_whose_values_share_too_many_labels_is_refused()
    {
        Assert.Equal(100, ClientMetricsReader.Read(Otlp.Empty(labels: 50, values: 100), 0).Count);
        Assert.Throws<InvalidDataException>(() => ClientMetricsReader.Read(Otlp.Empty(labels: 10_000, values: 1000), 0));
        Assert.Throws<InvalidDataException>(() =>
            ClientMetricsReader.Read(Otlp.Empty(labels: 0, values: 1000), Limits.BytesPerClient / 1000)
        );
    }

    // As a consumer with a thousand partitions has.
    [Fact]
    public void All_values_of_a_large_push_are_kept() =>
        Assert.Equal(8000, ClientMetricsReader.Read(Otlp.Empty(labels: 5, values: 8000), 500).Count);

    [Fact]
    public void Damaged_pushes_are_refused_and_never_read_beyond_their_end()
    {
        byte[] push = Otlp.Push(("a.total", 2, 7));
        for (int length = 1; length < push.Length; length++)
            Assert.Throws<InvalidDataException>(() => ClientMetricsReader.Read(push.AsSpan(0, length), 0));
        for (int i = 0; i < push.Length; i++)
        {
            for (int bit = 0; bit < 8; bit++)
            {
                byte[] damaged = [.. push];
                damaged[i] ^= (byte)(1 << bit);
                Assert.True(Record.Exception(() => ClientMetricsReader.Read(damaged, 0)) is null or InvalidDataException);
            }
        }
    }

    [Fact]
    public void Scrapes_show_the_values_of_clients_under_names_that_Prometheus_accepts()
    {
        var table = new ClientTelemetryTable(time);
        table.TryStore(
            new Uuid(1, 1),
            [new("client_id", "a\"b")],
            [
                Point("org.apache.kafka.producer.io.total", false, 3) with
                {
                    Labels = [new("client-id", "forged"), new("1st", "x"), new("--Name__", "y")],
                },
                new ClientPoint("kafka.server\nbroken 1", "", false, false, 0.5, []),
            ],
            1000
        );
        var text = new TextBuffer();
        foreach (MetricFamily family in ClientFamilies.Of(table))
            new PrometheusText(text).Write(family);
        Assert.Equal(
            """
            # HELP client_kafka_server_broken_1 Pushed by clients.
            # TYPE client_kafka_server_broken_1 gauge
            client_kafka_server_broken_1{client_id="a\"b"} 0.5
            # HELP org_apache_kafka_producer_io_total Pushed by clients.
            # TYPE org_apache_kafka_producer_io_total counter
            org_apache_kafka_producer_io_total{client_id="a\"b",_1st="x",client__name__="y"} 3

            """,
            System.Text.Encoding.UTF8.GetString(text.Written.Span)
        );
    }

    private static ClientPoint Point(string name, bool isDifference, double value) => new(name, "", true, isDifference, value, []);
}
