using Moldau.Metadata.Control;
using Moldau.Protocol.Transport;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>Removes expired delegation tokens while this node is the active controller.</summary>
/// <param name="controller">The controller of this process.</param>
/// <param name="interval"><c>delegation.token.expiry.check.interval.ms</c></param>
/// <param name="scheduler">Runs the loop.</param>
internal sealed class TokenExpiry(ControllerLoop controller, TimeSpan interval, IScheduler scheduler)
{
    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (await scheduler.PauseAsync(interval, stopping))
        {
            CommittedResult<string> removed;
            // Each pass removes a limited number.
            do removed = await controller.SubmitAsync(
                static (core, context) => core.RemoveExpiredDelegationTokens(context),
                0,
                Access.Unrestricted
            );
            while (removed.Response is not (null or "0"));
        }
    }
}
