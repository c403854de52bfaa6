using System.Runtime.InteropServices;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Security.Sasl.Kerberos;

/// <summary>
/// The settings of the system's Kerberos library. It has one of each for the whole process, and takes them from the environment.
/// </summary>
public static partial class KerberosLibrary
{
    private const int Overwrite = 1;

    /// <summary>The keytab that a login module names; null if it names none, or if this system has no such library.</summary>
    public static string? KeytabOf(JaasEntry? login) =>
        login is { IsKerberos: true } && !OperatingSystem.IsWindows() ? login.Option("keyTab") : null;

    /// <summary>
    /// Sets a variable. <see cref="Environment.SetEnvironmentVariable(string, string)"/> would not do: native code does not see it.
    /// </summary>
    public static void Set(string name, string value) => _ = SetVariable(name, value, Overwrite);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);
}
