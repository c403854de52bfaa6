using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class ProtocolTests(MoldauCli cli)
{
    [Fact]
    public async Task Dump_contains_every_message()
    {
        JsonElement dump = JsonElement.Parse((await cli.RunAsync("protocol", "dump")).Succeeded().Output);
        Assert.Equal(286, dump.GetArrayLength());
    }
}
