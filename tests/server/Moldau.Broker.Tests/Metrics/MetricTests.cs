using System.Text;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.ServiceSupport.Metrics;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests names, the text format and quantiles.</summary>
public sealed class MetricTests
{
    [Theory]
    [InlineData("kafka.server.BrokerTopicMetrics.MessagesInPerSec", true, "kafka_server_brokertopicmetrics_messagesin_total")]
    [InlineData("kafka.server.ReplicaManager.UnderReplicatedPartitions", false, "kafka_server_replicamanager_underreplicatedpartitions")]
    [InlineData(
        "kafka.server.KafkaRequestHandlerPool.RequestHandlerAvgIdlePercent",
        false,
        "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"
    )]
    [InlineData("process.cpu.seconds", true, "process_cpu_seconds_total")]
    public void Names_are_those_of_the_JMX_exporter(string name, bool isCounter, string expected) =>
        Assert.Equal(expected, PrometheusNames.Of(name, isCounter ? MetricKind.Counter : MetricKind.Gauge));

    [Fact]
    public void Labels_are_escaped_and_metrics_without_series_left_out()
    {
        var text = new TextBuffer();
        var writer = new PrometheusText(text);
        writer.Write(new MetricFamily("a.B", MetricKind.Gauge, "By", "Help.", static sink =>
            {
                sink.Add(1.5, "name", "x\"\\\ny");
                sink.Add(-2, new LabelSet(new MetricLabel("name", "\\"), new MetricLabel("other", "z")));
            }));
        writer.Write(new MetricFamily("a.C", MetricKind.Gauge, "", "Help.", static _ => { }));
        writer.Write(MetricFamily.Counter("a.D", "{file}", "Help.", static () => 1e15));
        Assert.Equal(
            "# HELP a_b Help. Unit: bytes.\n# TYPE a_b gauge\na_b{name=\"x\\\"\\\\\\ny\"} 1.5\na_b{name=\"\\\\\",other=\"z\"} -2\n# HELP a_d_total Help. Unit: files.\n# TYPE a_d_total counter\na_d_total 1000000000000000\n",
            Encoding.UTF8.GetString(text.Written.Span)
        );
    }

    [Fact]
    public void Quantiles_are_near_the_values_and_older_ones_fade()
    {
        var values = new RecentValues();
        for (int i = 1; i <= 100_000; i++)
            values.Add(i, 1);
        foreach (double share in (double[])[0.01, 0.5, 0.99, 0.999])
            Assert.InRange(values.Quantile(share), share * 100_000 * 0.96, share * 100_000 * 1.04);
        Assert.Equal((100_000, 5_000_050_000.0), (values.Count, values.Sum));
        for (int minute = 0; minute < 10; minute++)
            values.Age();
        values.Add(7, 5_000);
        Assert.Equal(7, values.Quantile(0.5));
        for (int minute = 0; minute < 20; minute++)
            values.Age();
        Assert.False(values.HasRecent);
        Assert.Equal(105_000, values.Count);
    }

    [Fact]
    public void All_requests_are_counted_and_a_sample_is_timed()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var statistics = new RequestStatistics(time);
        int timed = 0;
        for (int second = 0; second < 2; second++)
        {
            timed = 0;
            for (int i = 0; i < 64_000; i++)
            {
                int weight = statistics.WeightOfNext(Protocol.ApiKey.Produce);
                double[] measures = [2, 0, 0, 0, 0, 0, 0, 100];
                if (weight > 0)
                    timed++;
                statistics.Record(Protocol.ApiKey.Produce, -1, 9, [], weight > 0 ? measures : [], weight);
            }

            time.Advance(TimeSpan.FromSeconds(1));
            ApiStatistics produce = Assert.Single(statistics.Read()).Sums;
            Assert.Equal((second + 1) * 64_000, produce.Requests);
            Assert.InRange(produce.Measures[0].Count, produce.Requests * 0.99, produce.Requests * 1.01);
        }

        Assert.InRange(timed, 400, 1100);
    }

    [Fact]
    public void APIs_that_alternate_are_both_timed()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var statistics = new RequestStatistics(time);
        Protocol.ApiKey[] apis = [Protocol.ApiKey.Produce, Protocol.ApiKey.Fetch];
        for (int i = 0; i < 20_000; i++)
            statistics.Record(apis[i % 2], -1, 9, [], [], 0);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, statistics.Read().Count);
        int[] weights = new int[2];
        for (int i = 0; i < 20_000; i++)
            weights[i % 2] += statistics.WeightOfNext(apis[i % 2]);
        Assert.All(weights, static weight => Assert.InRange(weight, 9_500, 10_500));
    }

    [Fact]
    public void Waiting_for_a_processor_does_not_count_as_idle() => Assert.Equal(500, SocketThreads.BusyNanoseconds("200 300 7\n"));
}
