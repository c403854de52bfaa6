using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups;

/// <summary>Identifies a timer of the group coordinator.</summary>
internal closed record GroupTimer : TimerKey;
