namespace Moldau.Broker.Tests.Configuration;

/// <summary>Tests what a node tells others of listeners without a host.</summary>
public sealed class OwnAddressTests
{
    private const string Controllers = "1@controller-1:19093,2@controller-2:19093";

    private static string AdvertisedBy(params (string Key, string Value)[] settings)
    {
        Dictionary<string, string> given = settings.ToDictionary(static pair => pair.Key, static pair => pair.Value);
        given.TryAdd("node.id", "1");
        given.TryAdd("controller.listener.names", "CONTROLLER");
        return string.Join(
            ' ',
            NodeOptions
                .Parse(given)
                .Listeners.Select(static listener => $"{listener.Name}://{listener.AdvertisedHost}:{listener.AdvertisedPort}")
        );
    }

    [Theory]
    [InlineData("CONTROLLER://:9093")]
    [InlineData("CONTROLLER://0.0.0.0:9093")]
    [InlineData("controller://[::]:9093")]
    public void A_voter_is_reached_at_its_address_in_the_list_of_voters(string listeners) =>
        Assert.Equal("CONTROLLER://controller-1:19093", AdvertisedBy(("listeners", listeners), ("controller.quorum.voters", Controllers)));

    [Fact]
    public void An_advertised_address_counts_first() =>
        Assert.Equal(
            "CONTROLLER://seen:9094",
            AdvertisedBy(
                ("listeners", "CONTROLLER://:9093"),
                ("advertised.listeners", "CONTROLLER://seen:9094"),
                ("controller.quorum.voters", Controllers)
            )
        );

    [Theory]
    [InlineData("controller.quorum.voters", "1@localhost:9093")]
    [InlineData("controller.quorum.voters", "1@kafka:9093")]
    [InlineData("controller.quorum.voters", "1@[::1]:9093,2@127.0.0.1:9095")]
    [InlineData("controller.quorum.bootstrap.servers", "localhost:9093")]
    public void A_cluster_on_one_machine_uses_localhost(string key, string value) =>
        Assert.Equal("PLAINTEXT://localhost:9092", AdvertisedBy(("listeners", "PLAINTEXT://:9092"), (key, value)));

    [Theory]
    [InlineData("controller.quorum.voters", Controllers)]
    [InlineData("controller.quorum.bootstrap.servers", "controller-1:9093")]
    public void A_listener_on_all_addresses_advertises_the_host_name(string key, string value)
    {
        string advertised = AdvertisedBy(("node.id", "7"), ("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"), (key, value));
        Assert.DoesNotContain("localhost:", advertised, StringComparison.Ordinal);
        Assert.DoesNotContain("//:", advertised, StringComparison.Ordinal);
    }

    [Fact]
    public void Controller_listeners_are_in_the_order_of_their_names() =>
        Assert.Equal(
            ["NEW", "OLD"],
            NodeOptions
                .Parse(
                    new Dictionary<string, string>
                    {
                        ["listeners"] = "OLD://a:9093,PLAINTEXT://a:9092,NEW://a:9094",
                        ["controller.listener.names"] = "new,old",
                        ["listener.security.protocol.map"] = "OLD:PLAINTEXT,NEW:PLAINTEXT,PLAINTEXT:PLAINTEXT",
                    }
                )
                .ControllerListeners.Select(static listener => listener.Name)
        );
}
