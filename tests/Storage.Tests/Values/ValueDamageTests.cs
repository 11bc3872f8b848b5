using System.Text.RegularExpressions;
using Coordination.Storage.Reading;
using Coordination.Storage.Sqlite;
using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class ValueDamageTests : ValueLogTest
{
    [Theory]
    [InlineData("is missing", true)]
    [InlineData("is truncated", true)]
    [InlineData("does not match", false)]
    public async Task Damaged_file_is_reported_by_every_reader(string fault, bool stopsStart)
    {
        await FillAsync(8);
        string file = Files[1];
        if (fault == "is missing")
            File.Delete(file);
        else
            File.WriteAllBytes(file, fault == "is truncated" ? File.ReadAllBytes(file)[..^1] : File.ReadAllBytes(Files[2]));
        string expected = $"{Path.GetFileName(file)} {fault}";

        var ofFirstRow = Record.Exception(() => AssertRows());
        AssertDamage(expected, ofFirstRow);
        AssertDamage(expected, Record.Exception(() => new LogScan(Folder, Tail.Position).Step(default)));
        await CloseAsync();
        using (var stored = StoredFolder.Open(Root, default))
            Assert.Contains(expected, stored.Damage);
        string before = TempFolder.ContentOf(Root);
        var failure = await Record.ExceptionAsync(() => ReopenAsync(ValueFileOptions.Off));
        Assert.Equal(stopsStart, failure is not null);
        AssertDamage(ofFirstRow!.Message, failure ?? Record.Exception(() => Folder.MoveValuesBack()));
        await CloseAsync();
        Assert.Equal(before, TempFolder.ContentOf(Root));
    }

    [Fact]
    public async Task Damage_is_known_until_its_row_is_trimmed()
    {
        await FillAsync(3);
        AssertRows();
        Assert.Null(Log.Damage);
        File.Delete(Files[1]);

        var failure = Assert.Throws<LogCorruptException>(() => AssertRows());

        await TrimAsync(5);
        Assert.Equal(failure.Message, Log.Damage);
        await TrimAsync(9);
        Assert.Null(Log.Damage);
    }

    [Fact]
    public async Task Damaged_last_body_is_not_taken_for_an_interrupted_append()
    {
        await FillAsync(2);
        await CloseAsync();
        byte[] content = File.ReadAllBytes(Files[1]);
        content[^1] ^= 1;
        File.WriteAllBytes(Files[1], content);
        AssertDamage("position 8", await Record.ExceptionAsync(() => ReopenAsync(AllRows)));
    }

    [Theory]
    [InlineData("DELETE FROM log_value WHERE position = 4")]
    [InlineData("DROP TABLE log_value")]
    [InlineData("DROP TABLE value_state")]
    [InlineData("DELETE FROM value_state")]
    [InlineData("UPDATE value_state SET prefix = '../'")]
    [InlineData("UPDATE value_state SET prefix = 'log.db-values-0123456789abcdef-'")]
    [InlineData("UPDATE value_state SET plain_version = 3")]
    public async Task Damaged_table_stops_the_start(string damage)
    {
        await FillAsync(1);
        await CloseAsync();
        LogRows.ExecuteOnFile(PathOf(LogFile.Name), damage);
        AssertDamage(LogFile.Name, await Record.ExceptionAsync(() => ReopenAsync(AllRows)));
        Assert.Single(Files);
    }

    [Fact]
    public async Task Trim_reads_no_value_file()
    {
        await FillAsync(3);
        File.Delete(Files[0]);
        Assert.Equal(2, await Log.FindFirstOfLastAsync((3 * FileLength) - 1, default));
        await TrimAsync(5);
        await FillAsync(2);
        AssertRows();
    }

    [Fact]
    public async Task Inaccessible_file_is_no_damage()
    {
        await FillAsync(2);
        using (File.Open(Files[0], FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            Assert.Throws<LogUnavailableException>(() => AssertRows());
            await Assert.ThrowsAsync<LogUnavailableException>(() => ReopenAsync(AllRows));
            Assert.Throws<LogUnavailableException>(() => StoredFolder.Open(Root, default));
        }
        await ReopenAsync(AllRows);
        AssertRows();
    }

    [LinuxFact]
    public async Task Error_of_the_system_is_no_damage()
    {
        await FillAsync(2);
        string file = Files[0];
        File.Move(file, PathOf("kept"));
        File.CreateSymbolicLink(file, file);
        Assert.True(DiskDamage.IsReadError(Record.Exception(() => AssertRows())!));
        Assert.True(DiskDamage.IsReadError((await Record.ExceptionAsync(() => ReopenAsync(AllRows)))!));
        Assert.True(DiskDamage.IsReadError(Record.Exception(() => StoredFolder.Open(Root, default))!));
        File.Move(PathOf("kept"), file, overwrite: true);
        await ReopenAsync(AllRows);
        AssertRows();
    }

    [Theory]
    [InlineData(1)]
    public async Task Random_reference_is_damage(int seed)
    {
        await FillAsync(2);
        var random = new Random(seed);
        using var database = SqliteDatabase.Open(PathOf(LogFile.Name), SqliteAccess.WriteUnsynced, cacheKilobytes: 64);
        string[] odd = ["''", "x'00ff'", "'../log.db'", "1e300", $"{long.MaxValue}", $"'{Path.GetFileName(Files[1])}'"];
        for (int run = 0; run < 300; run++)
        {
            string column = ((string[])["file", "offset", "length"])[random.Next(3)];
            string value = random.Next(3) == 0 ? odd[random.Next(odd.Length)] : $"{8192 ^ (1L << random.Next(64))}";
            string? original = database.QueryText($"SELECT quote({column}) FROM log_value WHERE position = 2");
            database.Execute($"UPDATE log_value SET {column} = {value} WHERE position = 2");
            AssertDamage("position 2", Record.Exception(() => AssertRows()));
            database.Execute($"UPDATE log_value SET {column} = {original} WHERE position = 2");
        }
        AssertRows();
    }

    [Theory]
    [InlineData(1)]
    public void Random_name_is_accepted_only_in_the_documented_form(int seed)
    {
        var random = new Random(seed);
        for (int run = 0; run < 20_000; run++)
        {
            string name = $"log.db-values-0123456789abcdef-{random.NextInt64() >> random.Next(64)}";
            int at = random.Next(name.Length);
            name = name.Remove(at, random.Next(8) == 0 ? name.Length - at : random.Next(2))
                .Insert(at, random.GetString("09afgF-./\\\0\n\u0663", random.Next(3)));
            bool isValid = Regex.IsMatch(name, @"^log\.db-values-[0-9a-f]{16}-[0-9]{1,18}\z");
            Assert.True(isValid == ValueFileNames.IsValid(name), name);
            Assert.True(!isValid || ValueFileNames.NumberOf(name) >= 0, name);
        }
    }

    private static void AssertDamage(string expected, Exception? failure)
    {
        Assert.NotNull(failure);
        Assert.True(DiskDamage.IsCauseOf(failure), $"{failure}");
        Assert.Contains(expected, failure.Message);
    }
}
