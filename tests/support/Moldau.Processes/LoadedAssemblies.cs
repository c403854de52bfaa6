using System.Globalization;

namespace Moldau.Processes;

/// <summary>Finds the assemblies that a process has loaded, from what Linux has mapped for it.</summary>
public static class LoadedAssemblies
{
    // The SDK's mark in a single-file program. The eight bytes before it are the position of the header that describes its content.
    private static readonly byte[] Mark = Convert.FromHexString("8B1202B96A612038727B930214D7A03213F5B9E6EFAE3318EE3B2DCE24B36AAE");

    /// <summary>Returns the names of their files, which may be parts of a single-file program.</summary>
    public static string[] Of(int processId)
    {
        string program = File.ResolveLinkTarget($"/proc/{processId}/exe", returnFinalTarget: true)!.FullName;
        Mapping[] mapped = [.. File.ReadLines($"/proc/{processId}/maps").Select(Mapping.Parse)];
        IEnumerable<string> inProgram =
            from part in PartsOf(program)
            where mapped.Any(each => each.File == program && each.Offset <= part.Middle && part.Middle < each.Offset + each.Length)
            select part.Name;
        return
        [
            .. mapped
                .Select(static each => Path.GetFileName(each.File))
                .Union(inProgram)
                .Where(static name => name.EndsWith(".dll", StringComparison.Ordinal)),
        ];
    }

    // The middle of each part, because its first and last page also hold its neighbours.
    private static IEnumerable<(string Name, long Middle)> PartsOf(string program)
    {
        byte[] bytes = File.ReadAllBytes(program);
        int mark = bytes.AsSpan().IndexOf(Mark);
        long header = mark < 0 ? 0 : BitConverter.ToInt64(bytes, mark - sizeof(long));
        if (header == 0)
            yield break;
        using var reader = new BinaryReader(new MemoryStream(bytes) { Position = header + (2 * sizeof(int)) });
        int count = reader.ReadInt32();
        reader.ReadString();
        reader.ReadBytes(5 * sizeof(long));
        for (int i = 0; i < count; i++)
        {
            long middle = reader.ReadInt64() + (reader.ReadInt64() / 2);
            reader.ReadBytes(sizeof(long) + 1);
            yield return (reader.ReadString(), middle);
        }
    }

    private sealed record Mapping(string File, long Offset, long Length)
    {
        public static Mapping Parse(string line)
        {
            string[] fields = line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
                range = fields[0].Split('-');
            return new Mapping(fields.ElementAtOrDefault(5) ?? "", Number(fields[2]), Number(range[1]) - Number(range[0]));
        }

        private static long Number(string hex) => long.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
