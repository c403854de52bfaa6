using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Partitions;

public sealed class DirectoryAssignmentsTests
{
    [Fact]
    public void Nothing_is_sent_until_the_metadata_version_has_directories()
    {
        using var world = new SimulatedWorld(1);
        world.Run(async () =>
        {
            bool isUpgraded = false;
            int requests = 0;
            var controller = new ScriptedController(
                (IRequest request) =>
                {
                    requests++;
                    AssignReplicasToDirsRequest.DirectoryData asked = Assert.Single(((AssignReplicasToDirsRequest)request).Directories);
                    var response = new AssignReplicasToDirsResponse();
                    response.Directories.Add(
                        new()
                        {
                            Id = asked.Id,
                            Topics =
                            [
                                new()
                                {
                                    TopicId = asked.Topics[0].TopicId,
                                    Partitions = [new() { PartitionIndex = asked.Topics[0].Partitions[0].PartitionIndex }],
                                },
                            ],
                        }
                    );
                    return response;
                }
            );
            var assignments = new DirectoryAssignments(
                controller,
                1,
                static () => 1,
                () => isUpgraded,
                world.Driver.Scheduler,
                NullLogger.Instance
            );
            assignments.Assign((new Uuid(1, 1), 0), new Uuid(2, 2));
            await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(5));
            Assert.Equal((0, 1), (requests, assignments.Count));

            isUpgraded = true;
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(20));
            Assert.Equal((1, 0), (requests, assignments.Count));
            await assignments.StopAsync();
        });
    }
}
