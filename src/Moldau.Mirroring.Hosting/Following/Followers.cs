using Moldau.Mirroring.Hosting.Following.Offsets;

namespace Moldau.Mirroring.Hosting.Following;

/// <summary>Lists what follows besides topics and their records.</summary>
internal static class Followers
{
    /// <summary>Returns the followers that a definition asks for, in the order of their passes.</summary>
    public static IEnumerable<IFollower> Of(MirrorDefinition definition)
    {
        // Also without groups to copy, since a promotion waits for the consumers of the source.
        yield return new OffsetFollower(MirrorDefinition.SelectingGroups(definition.Groups));
    }
}
