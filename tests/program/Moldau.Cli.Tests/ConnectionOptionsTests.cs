using Moldau.Client;
using Moldau.Commands;

namespace Moldau.Cli.Tests;

public sealed class ConnectionOptionsTests(MoldauCli cli)
{
    [Fact]
    public void Bootstrap_without_a_port_uses_port_9092() =>
        Assert.Equal(["localhost:9092", "other:1"], OptionsOf("topic list --bootstrap localhost,other:1", null).BootstrapServers);

    [Fact]
    public async Task The_command_line_overrides_the_properties_file()
    {
        string file = cli.PathOf(MoldauCli.NewName("client"));
        await File.WriteAllTextAsync(
            file,
            "bootstrap.servers=one\nclient.id=me\ndefault.api.timeout.ms=2000\n",
            TestContext.Current.CancellationToken
        );
        ClientOptions fromFile = OptionsOf("topic list", file),
            fromLine = OptionsOf("topic list --bootstrap two:2 --timeout 3", file);
        Assert.Equal(
            ("one:9092", "me", 2),
            (fromFile.BootstrapServers.Single(), fromFile.ClientId, fromFile.OperationTimeout.TotalSeconds)
        );
        Assert.Equal(("two:2", "me", 3), (fromLine.BootstrapServers.Single(), fromLine.ClientId, fromLine.OperationTimeout.TotalSeconds));
    }

    [Theory]
    [InlineData("Infinity")]
    [InlineData("1e300")]
    [InlineData("1e9")]
    public void A_timeout_without_end_is_as_long_as_a_timer_allows(string seconds) =>
        Assert.Equal(TimeArgument.LongestWait, OptionsOf($"topic list --timeout {seconds}", null).OperationTimeout);

    private static ClientOptions OptionsOf(string line, string? file) =>
        Session.OptionsOf(CommandTree.Root.Parse(line), ClientProperties.Load(file));
}
