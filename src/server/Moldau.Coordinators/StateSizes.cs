namespace Moldau.Coordinators;

/// <summary>
/// Estimates the memory that durable state takes on a 64-bit runtime, with its entries in dictionaries and what is derived from it.
/// </summary>
internal static class StateSizes
{
    /// <summary>A committed offset, without its metadata.</summary>
    public const int Offset = 144;

    /// <summary>The offsets of a group for one topic, without the offsets and the names.</summary>
    public const int OffsetTopic = 320;

    /// <summary>A group that has offsets, or the record of a classic group.</summary>
    public const int Group = 640;

    /// <summary>A consumer, share or streams group without members.</summary>
    public const int AssignedGroup = 3584;

    /// <summary>A member without its subscription and assignment.</summary>
    public const int Member = 1024;

    /// <summary>A topic name, partition, task or range of records in a collection.</summary>
    public const int Element = 96;

    /// <summary>A transactional id or share partition without its name and elements.</summary>
    public const int Entry = 384;

    /// <summary>Returns the size of a string.</summary>
    public static int Of(string text) => text.Length == 0 ? 0 : 24 + 2 * text.Length;
}
