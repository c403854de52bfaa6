using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Commands;
using Moldau.Configuration;

namespace Moldau.Cli.Tests;

public sealed class ClientPropertiesTests(MoldauCli cli)
{
    [Theory]
    [InlineData("max.request.size", "0")]
    [InlineData("buffer.memory", "0")]
    [InlineData("heartbeat.interval.ms", "45000")]
    public async Task A_value_that_no_client_could_work_with_is_rejected(string key, string value)
    {
        string file = cli.PathOf(MoldauCli.NewName("client"));
        await File.WriteAllTextAsync(file, $"{key}={value}\n", TestContext.Current.CancellationToken);
        ClientProperties properties = ClientProperties.Load(file);
        Assert.Contains(
            key,
            Assert
                .Throws<ConfigException>(() => (properties.ApplyTo(new ProducerOptions()), properties.ApplyTo(new ConsumerOptions())))
                .Message,
            StringComparison.Ordinal
        );
    }
}
