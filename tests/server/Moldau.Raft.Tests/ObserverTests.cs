using Moldau.Protocol;

namespace Moldau.Raft.Tests;

/// <summary>Tests replicas that are no voters: brokers, and controllers that join.</summary>
public sealed class ObserverTests
{
    private static readonly VoterEndpoint[] Servers = [new("CONTROLLER", "a", 1), new("CONTROLLER", "b", 2), new("CONTROLLER", "self", 3)];

    private static Script Joining(bool autoJoin = false, bool isController = true)
    {
        var options = new RaftOptions
        {
            Local = Script.Key(9),
            LocalEndpoints = isController ? [new VoterEndpoint("CONTROLLER", "self", 3)] : [],
            BootstrapServers = Servers,
            AutoJoin = autoJoin,
        };
        return Script.Of(0, recovered: static (_, _) => { }, options: options);
    }

    [Fact]
    public void Asks_the_bootstrap_servers_in_turn_but_not_itself()
    {
        Script script = Joining();
        List<SendRequest> sent = [.. script.Start().OfType<SendRequest>()];
        for (int i = 0; i < 3; i++)
        {
            script.Core.Unanswered(script.NowMs, sent[^1].To.Id, sent[^1].CorrelationId);
            sent.AddRange(script.Take().OfType<SendRequest>());
            sent.AddRange(script.After(20).OfType<SendRequest>());
        }

        Assert.Equal(["a", "b", "a", "b"], sent.Take(4).Select(request => request.To.Endpoints[0].Host));
        Assert.All(sent, request => Assert.Equal(Script.Key(9), Assert.IsType<RaftFetchRequest>(request.Request).Replica));
    }

    [Fact]
    public void Follows_the_leader_and_learns_the_voters_from_its_log()
    {
        Script script = Joining(isController: false);
        script.Start();
        var answer = new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, 2, 5, -1, 0, FetchCheck.Valid, null)
        {
            LeaderEndpoints = [new("CONTROLLER", "leader", 7)],
        };
        SendRequest fetch = Assert.Single(script.AnswerAll(answer).OfType<SendRequest>());
        Assert.Equal(("leader", 7), (fetch.To.Endpoints[0].Host, fetch.To.Endpoints[0].Port));

        var batch = new BatchOutline(0, 2, 5, 100, KRaftVersion: 1, Voters: Script.Voters(3));
        script.Answer(2, Script.Fetched(new FetchedRecords(new byte[100], [batch]), highWatermark: 3, epoch: 5));
        Assert.Equal((RaftRole.Follower, 2, 3L), (script.Core.Role, script.Core.LeaderId, script.Core.HighWatermark));
        Assert.Equal(Script.Voters(3), script.Core.Voters.Current);
    }

    [Fact]
    public void Follows_a_leader_of_which_it_knew_only_the_id()
    {
        var options = new RaftOptions
        {
            Local = Script.Key(9),
            LocalEndpoints = [],
            BootstrapServers = Servers,
        };
        Script script = Script.Of(0, new ElectionState(5, 2, null), static (_, _) => { }, options);
        script.Start();
        var answer = new RaftFetchResponse(ErrorCode.None, 2, 5, 0, 0, FetchCheck.Valid, null)
        {
            LeaderEndpoints = [new("CONTROLLER", "a", 1)],
        };
        SendRequest fetch = Assert.Single(script.AnswerAll(answer).OfType<SendRequest>());
        Assert.Equal((RaftRole.Follower, 2, "a"), (script.Core.Role, fetch.To.Id, fetch.To.Endpoints[0].Host));
    }

    [Fact]
    public void Waits_before_it_asks_a_server_again_that_is_in_an_earlier_epoch()
    {
        var options = new RaftOptions
        {
            Local = Script.Key(9),
            LocalEndpoints = [],
            BootstrapServers = [Servers[0]],
        };
        Script script = Script.Of(0, new ElectionState(6, -1, null), static (_, _) => { }, options);
        script.Start();
        Assert.Empty(
            script
                .AnswerAll(new RaftFetchResponse(ErrorCode.UnknownLeaderEpoch, -1, 5, -1, 0, FetchCheck.Valid, null))
                .OfType<SendRequest>()
        );
        Assert.Single(script.After(20).OfType<SendRequest>());
    }

    [Fact]
    public void A_controller_joins_the_voters_automatically_only_if_configured()
    {
        Assert.DoesNotContain(Following(autoJoin: false).After(60_000).OfType<SendRequest>(), sent =>
            sent.Request is RaftVoterChangeRequest
        );

        Script script = Following(autoJoin: true);
        RaftAddVoterRequest add = Assert.IsType<RaftAddVoterRequest>(NextChange(script));
        Assert.Equal((Script.Key(9), "self", false), (add.Voter.Key, add.Voter.Endpoints[0].Host, add.AckWhenCommitted));
        script.Answer(2, new RaftVoterChangeResponse(ErrorCode.None, -1, RaftVoterChangeResponse.NoEpoch, null));
        Assert.Equal(RaftRole.Follower, script.Core.Role);
    }

    [Fact]
    public void A_controller_with_a_new_disk_first_removes_its_former_entry()
    {
        var former = new VoterNode(new ReplicaKey(9, Script.Directory(1)), [new("CONTROLLER", "self", 3)], 0, 1);
        Script script = Following(autoJoin: true, former);
        Assert.Equal(former.Key, Assert.IsType<RaftRemoveVoterRequest>(NextChange(script)).Voter);
    }

    private static Script Following(bool autoJoin, params VoterNode[] more)
    {
        Script script = Joining(autoJoin);
        script.Start();
        script.AnswerAll(
            new RaftFetchResponse(ErrorCode.NotLeaderOrFollower, 2, 1, -1, 0, FetchCheck.Valid, null)
            {
                LeaderEndpoints = Script.Voter(2).Endpoints,
            }
        );
        var batch = new BatchOutline(0, 2, 1, 100, KRaftVersion: 1, Voters: new VoterSet([.. Script.Voters(3).Nodes, .. more]));
        script.Answer(2, Script.Fetched(new FetchedRecords(new byte[100], [batch]), highWatermark: 3));
        script.Flush();
        return script;
    }

    private static RaftRequest? NextChange(Script script)
    {
        for (int i = 0; i < 20; i++)
        {
            script.After(500);
            IReadOnlyList<RaftEffect> effects = script.Answer(2, Script.Fetched(null, highWatermark: 3));
            if (effects.OfType<SendRequest>().FirstOrDefault(sent => sent.Request is RaftVoterChangeRequest) is { } sent)
                return sent.Request;
        }

        return null;
    }
}
