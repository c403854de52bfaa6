using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Fires when expired offsets and empty groups are due for removal.</summary>
internal sealed record ExpirationTimer : GroupTimer;

/// <summary>
/// Fires once, soon after a load: a coordinator may be loaded again before each <see cref="ExpirationTimer"/>. Not at the load itself, so
/// that consumers have time to return to a cluster that was stopped for longer than their offsets are kept.
/// </summary>
internal sealed record EarlyExpirationTimer : GroupTimer;
