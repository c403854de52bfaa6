using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>Runs AlterConfigs and IncrementalAlterConfigs on the controller core.</summary>
internal static class AlterConfigsOperation
{
    /// <summary>Replaces all configurations of each resource.</summary>
    public static ControllerResult<AlterConfigsResponse> Replace(Controller core, ControllerContext context, AlterConfigsRequest request)
    {
        ResourceChanges[] asked = ConfigMessages.ChangesOf(request);
        ControllerResult<ApiError[]> result = Run(asked, core.Image, context.Access, ApiKey.AlterConfigs, valid =>
            core.ReplaceConfigs(valid, request.ValidateOnly)
        );
        var response = new AlterConfigsResponse();
        for (int i = 0; i < asked.Length; i++)
            ConfigMessages.Add(response, asked[i].Resource, result.Response[i]);
        return new ControllerResult<AlterConfigsResponse>(result.Records, response, result.IsAtomic);
    }

    /// <summary>Changes single configurations of each resource.</summary>
    public static ControllerResult<IncrementalAlterConfigsResponse> Alter(
        Controller core,
        ControllerContext context,
        IncrementalAlterConfigsRequest request
    )
    {
        ResourceChanges[] asked = ConfigMessages.ChangesOf(request);
        ControllerResult<ApiError[]> result = Run(asked, core.Image, context.Access, ApiKey.IncrementalAlterConfigs, valid =>
            core.AlterConfigs(valid, request.ValidateOnly, context.Access.IsNode)
        );
        var response = new IncrementalAlterConfigsResponse();
        for (int i = 0; i < asked.Length; i++)
            ConfigMessages.Add(response, asked[i].Resource, result.Response[i]);
        return new ControllerResult<IncrementalAlterConfigsResponse>(result.Records, response, result.IsAtomic);
    }

    // The broker that forwards a request has checked its form too, but the core must not depend on another node's checks.
    private static ControllerResult<ApiError[]> Run(
        ResourceChanges[] asked,
        MetadataImage image,
        Access access,
        ApiKey api,
        Func<IReadOnlyList<ResourceChanges>, ControllerResult<IReadOnlyList<ApiError>>> change
    )
    {
        ApiError[] errors = ConfigMessages.Check(asked);
        for (int i = 0; i < asked.Length; i++)
        {
            if (!errors[i].IsFailure)
                errors[i] = ConfigAccess.Check(access, api, asked[i].Resource);
            if (!errors[i].IsFailure)
                errors[i] = ConfigAccess.CheckDeadLetters(access, asked[i], image, replacesAll: api == ApiKey.AlterConfigs);
        }

        int[] valid = [.. Enumerable.Range(0, asked.Length).Where(i => !errors[i].IsFailure)];
        ControllerResult<IReadOnlyList<ApiError>> result = change([.. valid.Select(i => asked[i])]);
        for (int i = 0; i < valid.Length; i++)
            errors[valid[i]] = result.Response[i];
        return new ControllerResult<ApiError[]>(result.Records, errors, result.IsAtomic);
    }
}
