using Moldau.Commands;

namespace Moldau.Cli.Tests;

public sealed class BootstrapAddressesTests
{
    [Theory]
    [InlineData("localhost", "localhost:9092")]
    [InlineData("localhost:9093", "localhost:9093")]
    [InlineData("broker-1, broker-2:19092", "broker-1:9092,broker-2:19092")]
    [InlineData("10.0.0.1", "10.0.0.1:9092")]
    [InlineData("::1", "[::1]:9092")]
    [InlineData("[::1]", "[::1]:9092")]
    [InlineData("[::1]:1", "[::1]:1")]
    [InlineData("no host", "no host")]
    public void A_host_without_a_port_gets_port_9092(string given, string expected) =>
        Assert.Equal(expected, BootstrapAddresses.WithDefaultPorts(given));
}
