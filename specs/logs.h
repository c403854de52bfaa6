/* A log of up to three records in one byte. Each record is its epoch, from 1 to 3, in two bits. The first record has the lowest bits. */

#define MIN(x, y) ((x) < (y) -> (x) : (y))
#define MAX(x, y) ((x) > (y) -> (x) : (y))

#define LENGTH(log) (((log) > 0) + ((log) > 3) + ((log) > 15))
#define RECORD(log, at) (((log) >> 2 * (at)) & 3)
#define PREFIX(log, length) ((log) & ((1 << 2 * (length)) - 1))
#define IS_PREFIX(part, log) (PREFIX(log, LENGTH(part)) == (part))
#define APPENDED(log, record) ((log) | (record) << 2 * LENGTH(log))

/* Appends the next record of another log, or truncates what diverges from it. */
inline follow(own, other) {
    if
    :: IS_PREFIX(own, other) -> own = PREFIX(other, LENGTH(own) + 1)
    :: else ->
        do
        :: IS_PREFIX(own, other) -> break
        :: else -> own = PREFIX(own, LENGTH(own) - 1)
        od
    fi;
    skip
}
