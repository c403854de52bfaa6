using System.Runtime.InteropServices;

namespace Moldau.KafkaTools;

/// <summary>Finds the name by which the program was called. .NET reports only the target of a symbolic link.</summary>
internal static partial class ProgramName
{
    private const string LinuxArguments = "/proc/self/cmdline";

    public static string Read()
    {
        if (OperatingSystem.IsMacOS())
            return Marshal.PtrToStringUTF8(GetProgramName()) ?? "";
        return OperatingSystem.IsLinux() && File.Exists(LinuxArguments)
            ? Path.GetFileName(File.ReadAllText(LinuxArguments).Split('\0')[0])
            : Path.GetFileNameWithoutExtension(Environment.ProcessPath) ?? "";
    }

    [LibraryImport("libc", EntryPoint = "getprogname")]
    private static partial nint GetProgramName();
}
