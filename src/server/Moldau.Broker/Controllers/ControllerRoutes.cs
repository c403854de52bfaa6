namespace Moldau.Broker.Controllers;

/// <summary>
/// The ways to a controller. A broker's listener forwards requests to the active controller; a controller's listener answers for the
/// controller of this process only, as in Kafka.
/// </summary>
/// <param name="Active">Leads to the active controller, wherever it is.</param>
/// <param name="Local">Leads to the controller of this process; null on a node that is only a broker.</param>
internal sealed record ControllerRoutes(ActiveControllerChannel Active, IControllerChannel? Local)
{
    /// <summary>Returns the channel for requests that arrive at a listener.</summary>
    /// <param name="servesControllerOnly">Whether the listener serves the controller and not clients.</param>
    public IControllerChannel Of(bool servesControllerOnly) => servesControllerOnly && Local is not null ? Local : Active;
}
