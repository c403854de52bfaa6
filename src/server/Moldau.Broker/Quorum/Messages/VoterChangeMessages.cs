using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>
/// Converts changes of the voter set between the raft core and the wire protocol (AddRaftVoter, key 80; RemoveRaftVoter, key 81;
/// UpdateRaftVoter, key 82), and the question for the versions of a voter (ApiVersions, key 18).
/// </summary>
internal static class VoterChangeMessages
{
    /// <summary>The highest version of ApiVersions to use. Version 5 adds checks of the cluster id and node id.</summary>
    public const short HighestApiVersions = 4;

    private const int TimeoutMs = 2000;

    public static AddRaftVoterRequest Write(RaftAddVoterRequest add, string? clusterId) =>
        new()
        {
            ClusterId = clusterId,
            TimeoutMs = TimeoutMs,
            VoterId = add.Voter.Id,
            VoterDirectoryId = add.Voter.Key.DirectoryId,
            Listeners =
            [
                .. add.Voter.Endpoints.Select(endpoint => new AddRaftVoterRequest.Listener
                {
                    Name = endpoint.Listener,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                }),
            ],
            AckWhenCommitted = add.AckWhenCommitted,
        };

    public static RemoveRaftVoterRequest Write(RaftRemoveVoterRequest remove, string? clusterId) =>
        new()
        {
            ClusterId = clusterId,
            VoterId = remove.Voter.Id,
            VoterDirectoryId = remove.Voter.DirectoryId,
        };

    public static UpdateRaftVoterRequest Write(RaftUpdateVoterRequest update, string? clusterId) =>
        new()
        {
            ClusterId = clusterId,
            CurrentLeaderEpoch = update.Epoch,
            VoterId = update.Voter.Id,
            VoterDirectoryId = update.Voter.Key.DirectoryId,
            Listeners =
            [
                .. update.Voter.Endpoints.Select(endpoint => new UpdateRaftVoterRequest.Listener
                {
                    Name = endpoint.Listener,
                    Host = endpoint.Host,
                    Port = (ushort)endpoint.Port,
                }),
            ],
            KRaftVersionFeature =
            {
                MinSupportedVersion = update.Voter.MinKRaftVersion,
                MaxSupportedVersion = update.Voter.MaxKRaftVersion,
            },
        };

    public static ApiVersionsRequest AskVersions() =>
        new()
        {
            ClientSoftwareName = "moldau",
            ClientSoftwareVersion = typeof(VoterChangeMessages).Assembly.GetName().Version!.ToString(3),
        };

    /// <summary>Returns the content of a request.</summary>
    public static RaftAddVoterRequest Read(AddRaftVoterRequest request) =>
        new(
            new VoterNode(
                new ReplicaKey(request.VoterId, request.VoterDirectoryId),
                [.. request.Listeners.Select(static each => new VoterEndpoint(each.Name.ToUpperInvariant(), each.Host, each.Port))],
                0,
                0
            ),
            request.AckWhenCommitted
        );

    /// <inheritdoc cref="Read(AddRaftVoterRequest)"/>
    public static RaftRemoveVoterRequest Read(RemoveRaftVoterRequest request) =>
        new(new ReplicaKey(request.VoterId, request.VoterDirectoryId));

    /// <inheritdoc cref="Read(AddRaftVoterRequest)"/>
    public static RaftUpdateVoterRequest Read(UpdateRaftVoterRequest request) =>
        new(
            new VoterNode(
                new ReplicaKey(request.VoterId, request.VoterDirectoryId),
                [.. request.Listeners.Select(static each => new VoterEndpoint(each.Name.ToUpperInvariant(), each.Host, each.Port))],
                request.KRaftVersionFeature.MinSupportedVersion,
                request.KRaftVersionFeature.MaxSupportedVersion
            ),
            request.CurrentLeaderEpoch
        );

    /// <summary>Fills the response to an update of a voter that has arrived at a listener.</summary>
    public static void Write(RaftVoterChangeResponse changed, UpdateRaftVoterResponse response, string listener)
    {
        response.ErrorCode = (short)changed.Error;
        UpdateRaftVoterResponse.CurrentLeaderEntry leader = response.CurrentLeader;
        (leader.LeaderId, leader.LeaderEpoch) = (changed.LeaderId, changed.Epoch);
        if (MetadataPartition.LeaderEndpoint(changed, listener) is { } endpoint)
            (leader.Host, leader.Port) = (endpoint.Host, endpoint.Port);
    }

    /// <summary>Returns the content of a response.</summary>
    public static RaftVoterChangeResponse Read(AddRaftVoterResponse response) =>
        new((ErrorCode)response.ErrorCode, ElectionState.NoLeader, RaftVoterChangeResponse.NoEpoch, response.ErrorMessage);

    /// <inheritdoc cref="Read(AddRaftVoterResponse)"/>
    public static RaftVoterChangeResponse Read(RemoveRaftVoterResponse response) =>
        new((ErrorCode)response.ErrorCode, ElectionState.NoLeader, RaftVoterChangeResponse.NoEpoch, response.ErrorMessage);

    /// <summary>Returns the content of a response. Without a leader in it, the epoch is that of the request.</summary>
    public static RaftVoterChangeResponse Read(UpdateRaftVoterResponse response, RaftUpdateVoterRequest request, string listener)
    {
        UpdateRaftVoterResponse.CurrentLeaderEntry leader = response.CurrentLeader;
        return new RaftVoterChangeResponse(
            (ErrorCode)response.ErrorCode,
            leader.LeaderId,
            leader.LeaderEpoch < 0 ? request.Epoch : leader.LeaderEpoch,
            null
        )
        {
            LeaderEndpoints = leader.Host.Length == 0 ? [] : [new VoterEndpoint(listener, leader.Host, leader.Port)],
        };
    }

    /// <summary>Returns the levels of kraft.version that a replica supports; only 0 if it does not know the feature.</summary>
    public static RaftVersionsResponse Read(ApiVersionsResponse response)
    {
        ApiVersionsResponse.SupportedFeatureKey? feature = response.SupportedFeatures.FirstOrDefault(supported =>
            supported.Name == FeatureCatalog.KRaftVersion
        );
        return new RaftVersionsResponse((ErrorCode)response.ErrorCode, feature?.MinVersion ?? 0, feature?.MaxVersion ?? 0);
    }
}
