namespace Moldau.Protocol;

/// <summary>Recognizes the names that Windows reserves for devices.</summary>
public static class DeviceNames
{
    /// <summary>
    /// Returns whether the name of a file or folder is that of a device, alone or before a dot, such as <c>NUL</c> or <c>aux.events-0</c>.
    /// </summary>
    public static bool IsReserved(string name)
    {
        string stem = name.Split('.', 2)[0].ToUpperInvariant();
        return stem is "CON" or "PRN" or "AUX" or "NUL" || (stem is [_, _, _, >= '1' and <= '9'] && stem[..3] is "COM" or "LPT");
    }
}
