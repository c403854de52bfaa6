using System.Text.RegularExpressions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>ApiVersions (key 18, v0-5): returns the APIs and versions that the listener serves, and the features of the cluster.</summary>
/// <remarks>
/// v3 client software names (KIP-511) and features (KIP-584); v5 the cluster and node that the client expects (KIP-1242). An unknown
/// version is answered UNSUPPORTED_VERSION in the layout of v0, with the versions of this API only. Errors: INVALID_REQUEST,
/// UNSUPPORTED_VERSION, REBOOTSTRAP_REQUIRED.
/// </remarks>
internal sealed partial class ApiVersionsHandler(
    Func<HandlerTable> handlers,
    MetadataCache metadata,
    string clusterId,
    int nodeId,
    Func<short> kraftVersion
) : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>(ApiKey.ApiVersions, 0, 5, ListenerKind.Both)
{
    // Clients reject a feature whose minimum is 0 in earlier versions.
    private const short FirstVersionWithZeroMinimum = 4;

    protected internal override ValueTask HandleAsync(Context context)
    {
        if (context.IsUnknownApiVersion)
            RefuseVersion(context.Response);
        else
            Answer(context);
        context.Connection.RoundTrip.VersionsSent();
        return ValueTask.CompletedTask;
    }

    private void RefuseVersion(ApiVersionsResponse response)
    {
        response.ErrorCode = (short)ErrorCode.UnsupportedVersion;
        Add(response, this);
    }

    private void Answer(Context context)
    {
        ErrorCode error = Check(context);
        context.Response.ErrorCode = (short)error;
        if (error != ErrorCode.None)
            return;
        if (context.Version >= 3)
        {
            context.Connection.SoftwareName = context.Request.ClientSoftwareName;
            context.Connection.SoftwareVersion = context.Request.ClientSoftwareVersion;
            if (NodeIntroduction.Of(context.Request) is { } introduction)
                context.Connection.Introduce(introduction);
        }

        foreach (ApiHandler handler in handlers().All)
        {
            if (handler.IsServedOn(context.Connection.Listener.Kind))
                Add(context.Response, handler);
        }

        if (context.Version >= 3)
            AddFeatures(context.Response, context.Version);
    }

    private ErrorCode Check(Context context)
    {
        ApiVersionsRequest request = context.Request;
        if (context.Version < 3)
            return ErrorCode.None;
        if (!SoftwareName().IsMatch(request.ClientSoftwareName) || !SoftwareName().IsMatch(request.ClientSoftwareVersion))
            return ErrorCode.InvalidRequest;
        if (request.ClusterId is null && request.NodeId == -1)
            return ErrorCode.None;
        if (request.ClusterId is null || request.NodeId == -1)
            return ErrorCode.InvalidRequest;
        // Kafka's controllers check nothing. Moldau's nodes get the check of the node id: a new voter's cluster id is only a proposal.
        bool isExpected =
            context.Connection.Listener.Kind == ListenerKind.Controller
                ? request.NodeId == nodeId || NodeIntroduction.Of(request) is null
                : request.NodeId == nodeId && request.ClusterId == clusterId;
        return isExpected ? ErrorCode.None : ErrorCode.RebootstrapRequired;
    }

    private static void Add(ApiVersionsResponse response, ApiHandler handler)
    {
        ApiVersionsResponse.ApiVersion api = response.ApiKeys.Add();
        api.ApiKey = (short)handler.Key;
        api.MinVersion = handler.AdvertisedMinVersion;
        api.MaxVersion = handler.MaxVersion;
    }

    private void AddFeatures(ApiVersionsResponse response, short version)
    {
        foreach ((string name, LevelRange range) in FeatureCatalog.Supported)
        {
            if (range.Min < 1 && version < FirstVersionWithZeroMinimum)
                continue;
            ApiVersionsResponse.SupportedFeatureKey supported = response.SupportedFeatures.Add();
            supported.Name = name;
            supported.MinVersion = range.Min;
            supported.MaxVersion = range.Max;
        }

        MetadataImage image = metadata.Image;
        response.FinalizedFeaturesEpoch = image.Provenance.LastContainedOffset;
        if (image.Features.MetadataVersion is { } metadataVersion)
            AddFinalized(response, MetadataVersion.FeatureName, metadataVersion.Level);
        if (kraftVersion() is > 0 and var level)
            AddFinalized(response, FeatureCatalog.KRaftVersion, level);
        foreach ((string name, short finalized) in image.Features.Finalized)
            AddFinalized(response, name, finalized);
    }

    private static void AddFinalized(ApiVersionsResponse response, string name, short level)
    {
        ApiVersionsResponse.FinalizedFeatureKey finalized = response.FinalizedFeatures.Add();
        finalized.Name = name;
        finalized.MaxVersionLevel = finalized.MinVersionLevel = level;
    }

    [GeneratedRegex(@"^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$", RegexOptions.CultureInvariant)]
    private static partial Regex SoftwareName();
}
