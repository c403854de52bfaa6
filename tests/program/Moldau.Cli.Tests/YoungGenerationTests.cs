using Moldau.Starting;

namespace Moldau.Cli.Tests;

public sealed class YoungGenerationTests
{
    [Theory]
    [InlineData(2, 65_536, null)]
    [InlineData(4, 65_536, 8)]
    [InlineData(192, 65_536, 128)]
    [InlineData(64, 1024, 16)]
    [InlineData(64, 384, null)]
    public void The_youngest_generation_grows_with_the_cores_within_the_memory(int cores, int heapMib, int? mib) =>
        Assert.Equal((long?)mib << 20, YoungGeneration.BytesFor(cores, (long)heapMib << 20));

    [Theory]
    [InlineData("moldau", "start", true)]
    [InlineData("moldau", "kafka-server-start", true)]
    [InlineData("kafka-server-start.sh", "server.properties", true)]
    [InlineData("moldau", "topic", false)]
    [InlineData("kafka-topics", "--list", false)]
    public void Each_command_that_runs_a_node_is_scaled(string program, string argument, bool isNode) =>
        Assert.Equal(isNode, YoungGeneration.IsNode(program, [argument]));
}
