using Moldau.Protocol;

namespace Moldau.Raft.Tests;

/// <summary>Tests that a leader does not add a voter with a directory that the node no longer has.</summary>
public sealed class ReplacedDirectoryTests
{
    [Fact]
    public void A_directory_that_does_not_fetch_any_more_is_not_added()
    {
        Script script = Leading();
        for (int second = 0; second < 12; second++)
        {
            script.After(1000);
            script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        }

        Assert.Contains("lagging", script.Ask<RaftVoterChangeResponse>(new RaftAddVoterRequest(Script.Voter(4), true)).Message);
    }

    [Fact]
    public void A_directory_is_not_added_when_the_node_fetches_into_another()
    {
        Script script = Leading();
        script.After(100);
        script.Receive(Script.Fetch(4, 0, 0, maxWaitMs: 0) with { Replica = new ReplicaKey(4, Script.Directory(9)) });
        RaftVoterChangeResponse refused = script.Ask<RaftVoterChangeResponse>(new RaftAddVoterRequest(Script.Voter(4), true));
        Assert.Equal(ErrorCode.RequestTimedOut, refused.Error);
        Assert.Contains("lagging", refused.Message);
    }

    private static Script Leading()
    {
        Script script = Script.Leading();
        script.Receive(Script.Fetch(2, 3, 1, maxWaitMs: 0));
        script.Receive(Script.Fetch(4, 3, 1, maxWaitMs: 0));
        Assert.Equal(3, script.Core.HighWatermark);
        return script;
    }
}
