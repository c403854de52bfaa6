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
        Assert.Equal((long?)mib << 20, YoungGeneration.BytesFor("moldau", ["start"], cores, (long)heapMib << 20));

    [Theory]
    [InlineData(2, 65_536, 16)]
    [InlineData(32, 65_536, 64)]
    [InlineData(2, 192, 12)]
    [InlineData(2, 96, null)]
    public void A_worker_has_room_for_many_polls_within_the_memory(int cores, int heapMib, int? mib) =>
        Assert.Equal((long?)mib << 20, YoungGeneration.BytesFor("moldau", ["connect"], cores, (long)heapMib << 20));

    [Theory]
    [InlineData("moldau", "start", true)]
    [InlineData("moldau", "kafka-server-start", true)]
    [InlineData("kafka-server-start.sh", "server.properties", true)]
    [InlineData("moldau", "topic", false)]
    [InlineData("kafka-topics", "--list", false)]
    public void Each_command_that_runs_a_node_is_scaled(string program, string argument, bool isNode) =>
        Assert.Equal(isNode, YoungGeneration.BytesFor(program, [argument], cores: 4, heapBytes: 1L << 36) is not null);
}
