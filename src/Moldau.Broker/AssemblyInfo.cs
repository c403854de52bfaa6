using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Moldau.Restore")]
