// Returns the time in a time zone at the moment of the load. The key is the
// zone's name, such as UTC or Asia/Tokyo. Reads repeat that time until the
// entry expires or is invalidated. An unknown zone is reported as absent.
export default function (zone) {
  try {
    return { zone, time: new Date().toLocaleTimeString("en-GB", { timeZone: zone }) }
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error // errors are never cached
  }
}
