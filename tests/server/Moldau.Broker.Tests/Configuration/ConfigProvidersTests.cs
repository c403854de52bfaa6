using System.Text;
using Moldau.Configuration;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Tests that placeholders (KIP-297) are resolved as in Kafka, and that unresolved ones are errors.</summary>
public sealed class ConfigProvidersTests
{
    private const string Node = """
        node.id=1
        process.roles=broker,controller
        listeners=PLAINTEXT://127.0.0.1:9092
        config.providers=env,file,dir
        config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
        config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
        config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider

        """;

    private readonly Sources sources = new();

    [Theory]
    [InlineData("${env:DATA}", "/data")]
    [InlineData("${env:DATA}/logs,${env:DATA}/more", "/data/logs,/data/more")]
    [InlineData("${file:/etc/node.properties:data.dir}", "/from file")]
    [InlineData("${dir:/run/secrets:data}", "/from secret")]
    [InlineData("${dir:/run/secrets:data}/${env:DATA}", "/from secret\n//data")]
    public void Placeholders_are_replaced_by_values(string text, string directories) =>
        Assert.Equal(directories, string.Join(',', Load($"log.dirs={text}").LogDirs));

    [Theory]
    [InlineData("log.dirs=${env:DATE}", "Unresolved ${env:DATE} in configuration log.dirs: the environment variable DATE is not set")]
    [InlineData(
        "log.dirs=${env:a:DATA}",
        "Unresolved ${env:a:DATA} in configuration log.dirs: an environment variable has no path, but 'a' is given"
    )]
    [InlineData("log.dirs=${vault:DATA}", "Unresolved ${vault:DATA} in configuration log.dirs: config.providers has no provider 'vault'")]
    [InlineData(
        "log.dirs=${file:/etc/none.properties:a}",
        "Unresolved ${file:/etc/none.properties:a} in configuration log.dirs: there is no file /etc/none.properties"
    )]
    [InlineData(
        "log.dirs=${file:/etc/node.properties:a}",
        "Unresolved ${file:/etc/node.properties:a} in configuration log.dirs: /etc/node.properties has no key a"
    )]
    [InlineData(
        "log.dirs=${dir:/run/secrets:../secrets/data}",
        "Unresolved ${dir:/run/secrets:../secrets/data} in configuration log.dirs: a directory and the name of a file in it are required"
    )]
    [InlineData(
        "log.dirs=${env:DATA}\nconfig.providers.env.param.allowlist.pattern=DAT",
        "Unresolved ${env:DATA} in configuration log.dirs: allowlist.pattern does not allow the environment variable DATA"
    )]
    [InlineData(
        "log.dirs=${file:/etc/node.properties:data.dir}\nconfig.providers.file.param.allowed.paths=/run",
        "Unresolved ${file:/etc/node.properties:data.dir} in configuration log.dirs: allowed.paths does not allow /etc/node.properties"
    )]
    [InlineData(
        "log.dirs=/d\nconfig.providers.file.param.allowed.paths=etc",
        "Invalid value etc for configuration config.providers.file.param.allowed.paths: etc is not an absolute path"
    )]
    [InlineData(
        "log.dirs=/d\nconfig.providers=env,vault\nconfig.providers.vault.class=a.Vault",
        "Invalid value a.Vault for configuration config.providers.vault.class: the supported providers are org.apache.kafka.common.config.provider.EnvVarConfigProvider, org.apache.kafka.common.config.provider.FileConfigProvider, org.apache.kafka.common.config.provider.DirectoryConfigProvider"
    )]
    public void Unresolved_placeholders_and_invalid_providers_are_errors(string lines, string message) =>
        Assert.Equal(message, Assert.Throws<ConfigException>(() => Load(lines)).Message);

    [Theory]
    [InlineData("config.providers.env.param.allowlist.pattern=DAT.*\nlog.dirs=${env:DATA}", "/data")]
    [InlineData("config.providers.file.param.allowed.paths=/run,/etc\nlog.dirs=${file:/etc/node.properties:data.dir}", "/from file")]
    public void Values_allowed_by_the_parameters_are_read(string lines, string directory) => Assert.Equal([directory], Load(lines).LogDirs);

    [Fact]
    public void A_link_to_a_file_outside_of_the_allowed_paths_is_refused()
    {
        sources.Links["/run/secrets/link"] = "/etc/shadow";
        ConfigException refusal = Assert.Throws<ConfigException>(() =>
            Load("config.providers.dir.param.allowed.paths=/run/secrets\nlog.dirs=${dir:/run/secrets:link}")
        );
        Assert.EndsWith("allowed.paths does not allow /run/secrets/link", refusal.Message, StringComparison.Ordinal);
    }

    private NodeOptions Load(string lines) => NodeConfiguration.Load(Node + lines, [], sources).Options;

    private sealed class Sources : IConfigSources
    {
        private readonly Dictionary<string, string> files = new()
        {
            ["/etc/node.properties"] = "# of this node\ndata.dir=/from file\n",
            ["/run/secrets/data"] = "/from secret\n",
            ["/etc/shadow"] = "x",
        };

        public Dictionary<string, string> Links { get; } = [];

        public string? Variable(string name) => name == "DATA" ? "/data" : null;

        public byte[]? File(string path) => files.TryGetValue(path, out string? text) ? Encoding.UTF8.GetBytes(text) : null;

        public string? RealPath(string path) => Links.GetValueOrDefault(path, path);
    }
}
