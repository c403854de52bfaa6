using Moldau.Client.Admin;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Health;

public sealed class VoterWatchTests
{
    private const long FetchedMs = 1_800_000_000_952;

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(1, 1, false)]
    [InlineData(1, -1, false)]
    [InlineData(1, 500, true)]
    [InlineData(3, 0, true)]
    public void A_voter_runs_if_it_leads_or_its_last_fetch_is_later_than_rounding_explains(int leader, int laterMs, bool isRunning) =>
        Assert.Equal(isRunning, VoterWatch.ShowsLife(Quorum(1, FetchedMs), Quorum(leader, FetchedMs + laterMs), node: 3));

    private static QuorumDescription Quorum(int leader, long fetchedMs) =>
        new(leader, 1, 10, [new QuorumReplica(3, Uuid.Zero, 10, fetchedMs, fetchedMs)], []);
}
