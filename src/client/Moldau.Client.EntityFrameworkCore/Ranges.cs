using System.Runtime.CompilerServices;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Checks the values of options.</summary>
internal static class Ranges
{
    /// <exception cref="ArgumentOutOfRangeException">The value is not in the range.</exception>
    public static T Within<T>(T value, T least, T most, [CallerMemberName] string option = "")
        where T : IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, least, option);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, most, option);
        return value;
    }
}
