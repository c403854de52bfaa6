using Moldau.Configuration;
using Moldau.Hosting.Services.Web;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Tests to whom the schema registry is served. Nobody may use it without a login from another machine, or send passwords unencrypted.</summary>
public sealed class WebOptionsTests
{
    private const string Open = "PLAINTEXT://:9092",
        Secured = "SASL_SSL://:9094";

    [Theory]
    [InlineData(Open, "SCRAM-SHA-512", "8081", false, false)]
    [InlineData(Open + "," + Secured, "SCRAM-SHA-512", "8081", false, false)]
    [InlineData(Secured, "SCRAM-SHA-512", "8081", true, true)]
    [InlineData(Open + "," + Secured, "PLAIN,OAUTHBEARER", "https://0.0.0.0:8081", true, true)]
    [InlineData(Secured, "OAUTHBEARER", "http://0.0.0.0:8081", true, false)]
    public void Programs_log_in_unless_they_are_on_this_machine(
        string listeners,
        string mechanisms,
        string place,
        bool hasLogins,
        bool takesPasswords
    )
    {
        WebOptions options = WebOptions.ForRegistry(Values(listeners, mechanisms, place))!;
        Assert.Equal((hasLogins, takesPasswords), (options.HasLogins, options.HasLogins && options.TakesPasswords));
        Assert.Equal(place.StartsWith("https", StringComparison.Ordinal), options.IsEncrypted);
    }

    [Theory]
    [InlineData(Open, "PLAIN", "0.0.0.0:8081", "without a login")]
    [InlineData(Open, "PLAIN", "https://0.0.0.0:8081", "without a login")]
    [InlineData(Secured, "PLAIN", "0.0.0.0:8081", "passwords that everybody can read")]
    [InlineData(Secured, "GSSAPI", "8081", "the registry needs a listener")]
    [InlineData("SSL://:9093", "PLAIN", "8081", "the registry needs a listener")]
    [InlineData(Open, "PLAIN", "here", "expected a port")]
    public void Other_places_are_refused(string listeners, string mechanisms, string place, string reason)
    {
        ConfigException refused = Assert.Throws<ConfigException>(() => WebOptions.ForRegistry(Values(listeners, mechanisms, place)));
        Assert.Contains("moldau.registry.listener", refused.Message, StringComparison.Ordinal);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    private static ConfigValues Values(string listeners, string mechanisms, string place) =>
        ConfigValues.Parse(
            ConfigCatalog.Broker,
            [
                new("listeners", listeners),
                new("advertised.listeners", listeners.Replace("://:", "://node:", StringComparison.Ordinal)),
                new("sasl.enabled.mechanisms", mechanisms),
                new("moldau.registry.listener", place),
            ]
        );
}
