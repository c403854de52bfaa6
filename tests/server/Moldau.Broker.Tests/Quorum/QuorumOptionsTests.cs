using Moldau.Broker.Quorum;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Configuration;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests the configuration of the metadata quorum.</summary>
public sealed class QuorumOptionsTests
{
    [Fact]
    public void Addresses_may_have_blanks_around_them_and_IPv6_addresses_in_brackets()
    {
        ConfigValues values = NodeConfiguration
            .Load(
                """
                process.roles=controller
                node.id=1
                listeners=CONTROLLER://:9093
                controller.listener.names=CONTROLLER
                log.dirs=/data
                controller.quorum.voters=1@[::1]:9093 , 2@c2:65535
                controller.quorum.bootstrap.servers= [fe80::2]:1 ,c3:9093
                """,
                []
            )
            .Options.Values;
        VoterSet voters = StaticVoters.Parse(values.Get(QuorumKeys.ControllerQuorumVoters), "L");
        Assert.Equal(
            [(1, new("L", "::1", 9093)), (2, new("L", "c2", 65535))],
            voters.Nodes.Select(static voter => (voter.Id, Assert.Single(voter.Endpoints)))
        );
        Assert.Equal(
            [new("L", "fe80::2", 1), new("L", "c3", 9093)],
            StaticVoters.ParseServers(values.Get(QuorumKeys.ControllerQuorumBootstrapServers), "L")
        );
    }

    [Fact]
    public void A_node_with_an_election_timeout_of_0_elects_itself_also_after_a_restart()
    {
        (string, string) timeout = ("controller.quorum.election.timeout.ms", "0");
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("first");
                await world.StopNodeAsync();
                await world.StartNodeAsync(timeout);
                await world.CreateTopicAsync("second");
            },
            timeout
        );
    }
}
