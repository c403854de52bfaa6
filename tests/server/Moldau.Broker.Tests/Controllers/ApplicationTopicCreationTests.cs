using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Controllers;

public sealed class ApplicationTopicCreationTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly FakeTimeProvider time = new();
    private readonly List<string> requested = [];
    private readonly ApplicationTopicCreation creation;

    /// <summary>The result for all topics; null if the controller does not answer yet.</summary>
    private ErrorCode? outcome;

    public ApplicationTopicCreationTests() =>
        creation = new ApplicationTopicCreation(
            new ScriptedController(request => AnswerAsync((CreateTopicsRequest)request)),
            time,
            TimeSpan.FromSeconds(30)
        );

    [Fact]
    public void A_topic_is_created_by_one_request_at_a_time()
    {
        Begin(Pause, "a", "b");
        Begin(Pause, "b", "c");
        time.Advance(2 * Pause);
        Begin(Pause, "a", "b", "c");
        Assert.Equal(["a,b", "c"], requested);
    }

    [Fact]
    public void A_topic_that_was_created_and_is_missing_again_is_created_again()
    {
        outcome = ErrorCode.TopicAlreadyExists;
        Begin(Pause, "a");
        Begin(Pause, "a");
        Assert.Equal(["a", "a"], requested);
        Assert.Empty(creation.FailuresOf(["a"]));
    }

    [Fact]
    public void A_failure_is_reported_and_the_topic_tried_again_after_its_pause()
    {
        outcome = ErrorCode.PolicyViolation;
        Begin(2 * Pause, "slow");
        Begin(Pause, "a");
        Begin(Pause, "a", "slow");
        Assert.Equal(["slow", "a"], requested);
        Assert.Equal([("a", "no"), ("slow", "no")], creation.FailuresOf(["a", "other", "slow"]));
        time.Advance(Pause);
        Assert.Equal([("slow", "no")], creation.FailuresOf(["a", "slow"]));
        Begin(Pause, "a", "slow");
        time.Advance(Pause);
        Begin(Pause, "slow");
        Assert.Equal(["slow", "a", "a", "slow"], requested);
    }

    [Fact]
    public void Failures_make_room_for_other_topics_after_their_pause()
    {
        outcome = ErrorCode.PolicyViolation;
        Begin(Pause, [.. Enumerable.Range(0, 10_000).Select(static number => $"t{number}")]);
        Begin(Pause, "later");
        Assert.Single(requested);
        time.Advance(Pause);
        Begin(Pause, "later");
        Assert.Equal("later", requested[^1]);
    }

    private void Begin(TimeSpan pause, params string[] names) =>
        creation.Begin(
            [.. names.Select(static name => new CreateTopicsRequest.CreatableTopic { Name = name })],
            Access.Unrestricted,
            pause
        );

    private Task<IResponse?> AnswerAsync(CreateTopicsRequest request)
    {
        requested.Add(string.Join(',', request.Topics.Select(static topic => topic.Name)));
        if (outcome is not { } error)
            return new TaskCompletionSource<IResponse?>().Task;
        return Task.FromResult<IResponse?>(
            new CreateTopicsResponse
            {
                Topics =
                [
                    .. request.Topics.Select(topic => new CreateTopicsResponse.CreatableTopicResult
                    {
                        Name = topic.Name,
                        ErrorCode = (short)error,
                        ErrorMessage = "no",
                    }),
                ],
            }
        );
    }
}
