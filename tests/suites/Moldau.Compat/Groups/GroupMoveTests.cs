using System.Text.RegularExpressions;
using Moldau.Compat.Adoption;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;

namespace Moldau.Compat.Groups;

/// <summary>Tests that the groups of all kinds go on when their nodes move between Apache Kafka and Moldau.</summary>
[Trait("category", "long")]
public sealed class GroupMoveTests
{
    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    /// <summary>
    /// The members run all the time, also while no node does. When the other program begins, some shared records are in the middle of their
    /// delivery; when Moldau begins, a transaction is open too.
    /// </summary>
    [Fact]
    public async Task Members_of_all_groups_go_on_when_their_directory_moves_between_Kafka_and_Moldau()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(12));
        await using var folder = new AdoptedFolder();
        await using var groups = new AllGroups(_kafka, folder.Client, folder.Setup.Bootstrap, replicas: 1);
        using var transaction = new OpenTransaction(folder.Client);
        await folder.RunAsync(_kafka, kill: false, StartAsync, deadline.Token);
        await folder.RunAsync(_moldau, kill: false, GoOnAsync, deadline.Token);
        await folder.RunAsync(_kafka, kill: false, EndAsync, deadline.Token);

        async Task StartAsync()
        {
            await groups.StartAsync(deadline.Token);
            await transaction.BeginAsync();
            await groups.WriteAsync();
        }

        async Task GoOnAsync()
        {
            await transaction.EndAsync(deadline.Token);
            await groups.CatchUpAsync("after the move to Moldau", deadline.Token);
            await DescribeStreamsGroupAsync(folder.Setup.Bootstrap, deadline.Token);
            await groups.WriteAsync();
        }

        async Task EndAsync()
        {
            transaction.AssertCommitted();
            await groups.CatchUpAsync("after the move back", deadline.Token);
            Assert.Equal("", await groups.StopAsync(deadline.Token));
        }
    }

    [Fact]
    public async Task Members_of_all_groups_go_on_while_three_nodes_move_one_by_one()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(15));
        await using var cluster = new MovingCluster(_moldau, ("share.coordinator.state.topic.num.partitions", "3"));
        await cluster.StartAsync(_kafka, deadline.Token);
        await using var groups = new AllGroups(_kafka, cluster.Client, cluster.Bootstrap, MovingCluster.Size);
        await groups.StartAsync(deadline.Token);
        using var load = new SteadyLoad(cluster.Client);
        await load.StartAsync(deadline.Token);
        using var copies = new CopyJob(cluster.Client, SteadyLoad.Topic, SteadyLoad.Partitions);
        await copies.StartAsync();
        foreach (NodeProgram program in new NodeProgram[] { _moldau, _kafka })
        {
            for (int i = 0; i < MovingCluster.Size; i++)
            {
                await Task.WhenAll(groups.WriteAsync(), cluster.MoveAsync(i, program, deadline.Token));
                await groups.CatchUpAsync($"node {i + 1} has moved to {program.Name}", deadline.Token);
            }
        }

        Assert.Equal("", await groups.StopAsync(deadline.Token));
        Assert.Empty(await load.StopAsync());
        Assert.Equal("", string.Join('\n', await copies.StopAsync(deadline.Token)));
    }

    // Both instances run and have processed all numbers. The repartition topic has a lag because of its transaction markers.
    private async Task DescribeStreamsGroupAsync(string bootstrap, CancellationToken token)
    {
        string offsets = $"{RunningSums.Numbers} +[0-2] +0";
        await AssertRowsAsync(1, @"\S+ \(\d+\).* Stable +2", "--state");
        await AssertRowsAsync(2, @"\S+ +\S+ +\S+ +ACTIVE: .+", "--members");
        await AssertRowsAsync(3, offsets, "--offsets");
        await AssertRowsAsync(3, offsets);

        async Task AssertRowsAsync(int count, string columns, params string[] options)
        {
            string[] command = ["streams-groups", "--bootstrap-server", bootstrap, "--describe", "--group", RunningSums.Group, .. options];
            Finished described = await Client.EventuallyAsync(() => _kafka.RunToolAsync(command, token: token), HasRows, token);
            Assert.True(HasRows(described.Succeeded()), $"{string.Join(' ', command)}\n{described.Output}\n{described.Errors}");

            bool HasRows(Finished tool) => tool.Lines.Count(line => Regex.IsMatch(line, $"^{RunningSums.Group} +{columns} *$")) == count;
        }
    }
}
