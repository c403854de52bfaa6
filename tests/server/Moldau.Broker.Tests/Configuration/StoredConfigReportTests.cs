using Moldau.Broker.Configuration;
using Moldau.Metadata;

namespace Moldau.Broker.Tests.Configuration;

public sealed class StoredConfigReportTests
{
    private readonly StoredConfigs stored = new();

    [Fact]
    public void An_invalid_value_is_logged_once_with_its_remedy()
    {
        var report = new StoredConfigReport(1, StoredConfigs.Run, stored);
        Show(report, (ConfigResource.Topic("t"), "cleanup.policy", "compact,archive"));
        Assert.Equal(
            [
                "topic t: cleanup.policy has the invalid value 'compact,archive': 'archive' is not one of: compact, delete. "
                    + "Records of the topic are neither deleted nor compacted until the value is corrected: moldau config set topic cleanup.policy=VALUE --name t",
            ],
            stored.Lines
        );
        Show(report, (ConfigResource.Topic("u"), "retention.ms", "1"));
        Assert.Single(stored.Lines);
    }

    [Fact]
    public void A_key_for_a_listener_that_the_node_does_not_have_is_logged()
    {
        var report = new StoredConfigReport(1, StoredConfigs.Run, stored, ["CLIENTS"]);
        Show(
            report,
            (ConfigResource.Broker(1), "listener.name.client.ssl.keystore.location", "/next.pem"),
            (ConfigResource.Broker(1), "listener.name.clients.ssl.keystore.location", "/next.pem"),
            (ConfigResource.Broker(2), "listener.name.other.ssl.keystore.location", "/next.pem")
        );
        Assert.Equal(["Dynamic configuration is accepted, without effect here: listener.name.client.ssl.keystore.location"], stored.Lines);
    }

    [Fact]
    public void Dynamic_keys_without_effect_are_logged_together()
    {
        var report = new StoredConfigReport(1, StoredConfigs.Run, stored);
        Show(
            report,
            (ConfigResource.ClusterDefault, "num.io.threads", "4"),
            (ConfigResource.ClusterDefault, "socket.connection.setup.timeout.ms", "5"),
            (ConfigResource.Broker(2), "num.network.threads", "5"),
            (ConfigResource.Topic("t"), "message.format.version", "2.7")
        );
        Assert.Equal(
            [
                "Dynamic configuration is accepted, without effect here: message.format.version, num.io.threads",
                "Dynamic configuration is accepted, without effect yet: socket.connection.setup.timeout.ms",
            ],
            stored.Lines
        );
        Show(report, (ConfigResource.Topic("t"), "retention.ms", "1"));
        Assert.Equal(2, stored.Lines.Count);
    }

    [Fact]
    public void Nothing_is_logged_before_the_registration_of_this_run_is_replayed()
    {
        var report = new StoredConfigReport(1, new Moldau.Protocol.Uuid(9, 9), stored);
        Show(report, (ConfigResource.Topic("t"), "retention.ms", "x"));
        Assert.Empty(stored.Lines);
    }

    private void Show(StoredConfigReport report, params (ConfigResource Resource, string Name, string? Value)[] values)
    {
        var (delta, image) = stored.Store(values);
        report.MetadataChanged(delta, image);
    }
}
