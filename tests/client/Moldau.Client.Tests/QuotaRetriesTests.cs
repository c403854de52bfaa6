using Moldau.Client.Admin;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests;

public sealed class QuotaRetriesTests
{
    [Theory]
    [InlineData(25, ErrorCode.None)]
    [InlineData(70, ErrorCode.ThrottlingQuotaExceeded)]
    public void Topics_that_the_quota_refuses_are_created_later(int seconds, ErrorCode expected)
    {
        using SimulatedWorld world = new(1);
        TimeProvider time = world.Driver.Scheduler.Time;
        DateTimeOffset allowed = time.GetUtcNow() + TimeSpan.FromSeconds(seconds);
        var cluster = new ScriptedCluster(world);
        cluster.Special = (_, request) => request is not CreateTopicsRequest create ? null : Create(create, time.GetUtcNow() < allowed);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            IReadOnlyList<TopicCreation> created = await client.Admin.Topics.CreateAsync([new NewTopic("first"), new NewTopic("second")]);
            Assert.Equal([("first", ErrorCode.None), ("second", expected)], created.Select(static each => (each.Name, each.Error)));
            string[] asked =
            [
                .. cluster
                    .Asked.Select(static asked => asked.Request)
                    .OfType<CreateTopicsRequest>()
                    .Select(static request => string.Join(' ', request.Topics.Select(static topic => topic.Name))),
            ];
            Assert.Equal("first second", asked[0]);
            Assert.All(asked[1..], static names => Assert.Equal("second", names));
            Assert.InRange(asked.Length, 3, 7);
        });
    }

    private static CreateTopicsResponse Create(CreateTopicsRequest request, bool isOverQuota)
    {
        var response = new CreateTopicsResponse { ThrottleTimeMs = isOverQuota ? 10_000 : 0 };
        foreach (CreateTopicsRequest.CreatableTopic topic in request.Topics)
        {
            CreateTopicsResponse.CreatableTopicResult result = response.Topics.Add();
            result.Name = topic.Name;
            if (isOverQuota && topic.Name == "second")
                result.ErrorCode = (short)ErrorCode.ThrottlingQuotaExceeded;
        }

        return response;
    }
}
