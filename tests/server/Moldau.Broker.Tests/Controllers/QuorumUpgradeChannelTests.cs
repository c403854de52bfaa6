using Moldau.Broker.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Security;

namespace Moldau.Broker.Tests.Controllers;

public sealed class QuorumUpgradeChannelTests
{
    private readonly List<RaftRequest> toQuorum = [];
    private readonly Controller controller = new();

    private Task<ControllerAnswer<UpdateFeaturesResponse>> UpdateAsync(RaftResponse? fromQuorum, bool validateOnly = false)
    {
        var channel = new QuorumUpgradeChannel(controller, request =>
        {
            toQuorum.Add(request);
            return Task.FromResult(fromQuorum);
        });
        var update = new UpdateFeaturesRequest
        {
            ValidateOnly = validateOnly,
            FeatureUpdates =
            [
                new()
                {
                    Feature = "kraft.version",
                    MaxVersionLevel = 1,
                    UpgradeType = 1,
                },
            ],
        };
        return channel.SendAsync(update, 2, Access.Unrestricted);
    }

    private static RaftVoterChangeResponse Answer(ErrorCode error, string? message = null) => new(error, 1, 1, message);

    [Fact]
    public async Task The_quorum_is_not_asked_if_the_controller_refuses_the_request()
    {
        controller.Error = ErrorCode.InvalidUpdateVersion;
        Assert.Equal((short)ErrorCode.InvalidUpdateVersion, (await UpdateAsync(Answer(ErrorCode.None))).Response!.ErrorCode);
        Assert.Empty(toQuorum);
    }

    [Fact]
    public async Task No_feature_is_updated_if_the_quorum_refuses()
    {
        UpdateFeaturesResponse refused = (await UpdateAsync(Answer(ErrorCode.InvalidUpdateVersion, "not all voters support it"))).Response!;
        Assert.Equal((short)ErrorCode.InvalidUpdateVersion, refused.ErrorCode);
        Assert.EndsWith("had an error: not all voters support it", refused.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal([true], controller.ValidateOnly);
    }

    [Fact]
    public async Task The_next_controller_is_asked_if_this_one_has_lost_the_leadership()
    {
        Assert.Equal(ErrorCode.NotController, (await UpdateAsync(Answer(ErrorCode.NotLeaderOrFollower))).Error);
        Assert.Equal(ErrorCode.NotController, (await UpdateAsync(null)).Error);
    }

    [Theory]
    [InlineData(false, new[] { true, false })]
    [InlineData(true, new[] { true })]
    public async Task The_features_are_updated_after_the_quorum(bool validateOnly, bool[] toController)
    {
        Assert.Equal((short)ErrorCode.None, (await UpdateAsync(Answer(ErrorCode.None), validateOnly)).Response!.ErrorCode);
        Assert.Equal([new RaftUpgradeRequest(1, validateOnly)], toQuorum);
        Assert.Equal(toController, controller.ValidateOnly);
    }

    private sealed class Controller : IControllerChannel
    {
        public ErrorCode Error { get; set; }

        /// <summary>Whether each of the requests asked for validation only.</summary>
        public List<bool> ValidateOnly { get; } = [];

        public Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
            IRequest<TResponse> request,
            short version,
            Access access,
            Func<bool>? hasCallerLeft = null
        )
            where TResponse : class, IResponse, new()
        {
            ValidateOnly.Add(((UpdateFeaturesRequest)(object)request).ValidateOnly);
            return Task.FromResult(new ControllerAnswer<TResponse>(ErrorCode.None, new TResponse { ErrorCode = (short)Error }));
        }
    }
}
