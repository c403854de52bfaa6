using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Moldau.Commands.Security;

/// <summary>Creates directories and files that only the current user can read, from the moment they exist.</summary>
internal static class PrivateFiles
{
    /// <summary>Creates a directory. The metadata log in a node's directory has what is needed to guess passwords.</summary>
    public static void CreateDirectory(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            return;
        }

        var directory = new DirectoryInfo(path);
        // Missing parents would get the same access list.
        directory.Parent?.Create();
        directory.Create(ForOwner(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit));
    }

    /// <summary>Writes a new file.</summary>
    public static void Write(string path, string text)
    {
        using var writer = new StreamWriter(Create(path));
        writer.Write(text);
    }

    /// <summary>Returns the command that makes a file private if other users can read it; otherwise null.</summary>
    public static string? RepairOf(string path)
    {
        if (OperatingSystem.IsWindows())
            return IsReadByAllUsers(path)
                ? $"icacls \"{path}\" /inheritance:r /grant:r \"{Environment.UserName}:F\" /remove:g *S-1-1-0 *S-1-5-11 *S-1-5-32-545"
                : null;
        return (File.GetUnixFileMode(path) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0 ? $"chmod 600 {path}" : null;
    }

    /// <summary>Creates a new file.</summary>
    public static FileStream Create(string path) =>
        OperatingSystem.IsWindows()
            ? new FileInfo(path).Create(
                FileMode.CreateNew,
                FileSystemRights.Write | FileSystemRights.Synchronize,
                FileShare.None,
                bufferSize: 4096,
                FileOptions.None,
                ForOwner(new FileSecurity(), InheritanceFlags.None)
            )
            : new FileStream(
                path,
                new FileStreamOptions
                {
                    Mode = FileMode.CreateNew,
                    Access = FileAccess.Write,
                    UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                }
            );

    [SupportedOSPlatform("windows")]
    private static T ForOwner<T>(T security, InheritanceFlags inheritance)
        where T : FileSystemSecurity
    {
        using var identity = WindowsIdentity.GetCurrent();
        security.SetOwner(identity.User!);
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        security.AddAccessRule(
            new FileSystemAccessRule(
                identity.User!,
                FileSystemRights.FullControl,
                inheritance,
                PropagationFlags.None,
                AccessControlType.Allow
            )
        );
        return security;
    }

    // The groups Everyone, Authenticated Users and Users.
    [SupportedOSPlatform("windows")]
    private static bool IsReadByAllUsers(string path)
    {
        FileSecurity security = new FileInfo(path).GetAccessControl(AccessControlSections.Access);
        foreach (
            FileSystemAccessRule rule in security.GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
        )
        {
            bool allowsReading =
                rule.AccessControlType == AccessControlType.Allow && rule.FileSystemRights.HasFlag(FileSystemRights.ReadData);
            if (allowsReading && rule.IdentityReference.Value is "S-1-1-0" or "S-1-5-11" or "S-1-5-32-545")
                return true;
        }

        return false;
    }
}
