using Moldau.Broker.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Controllers;

public sealed class ProducerIdsTests
{
    private long next;
    private ErrorCode error;

    /// <summary>Answers before the caller waits. The blocks have two ids.</summary>
    private ScriptedController Controller =>
        new(
            (IRequest _) =>
            {
                var response = new AllocateProducerIdsResponse { ErrorCode = (short)error };
                if (error == ErrorCode.None)
                    (response.ProducerIdStart, response.ProducerIdLen, next) = (next, 2, next + 2);
                return response;
            }
        );

    [Fact]
    public async Task Asks_again_after_a_refusal()
    {
        var ids = new ProducerIdAllocator(Controller, 1, static () => 1);
        error = ErrorCode.StaleBrokerEpoch;
        Assert.Null(await ids.NextAsync());
        error = ErrorCode.None;
        Assert.Equal(0L, (long?)await ids.NextAsync());
    }

    [Fact]
    public async Task Fetches_the_next_block_when_one_is_used_up()
    {
        var ids = new ProducerIdAllocator(Controller, 1, static () => 1);
        for (long expected = 0; expected < 5; expected++)
            Assert.Equal(expected, (long?)await ids.NextAsync());
    }

    [Fact]
    public async Task Has_the_next_block_before_a_shard_needs_it()
    {
        var ids = new ProducerIdAllocator(Controller, 1, static () => 1);
        Assert.Equal(0L, (long?)await ids.NextAsync());
        error = ErrorCode.StaleBrokerEpoch;
        for (long expected = 1; expected < 4; expected++)
            Assert.Equal(expected, ids.Take().Value);
        Assert.Equal(ProducerId.None, ids.Take());
    }
}
